package health

import (
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Trend says whether a lagging voter is catching up.
type Trend int

// The trend is Unknown until the voter has been observed for long enough.
const (
	Unknown Trend = iota
	Gaining
	NotGaining
)

const (
	// Entries arrive in batches, so a lack of progress takes longer to establish than progress.
	gainingAfterMS    = 2000
	notGainingAfterMS = 10_000
	// maxEstimate separates a real gain from a lag that merely fluctuates.
	maxEstimate = 24 * time.Hour
)

// Estimate returns a voter's trend in the given groups and, if it is gaining, the time that it
// still needs. The groups share the voter's links, so their lags and rates add up. While snapshots
// are being sent, the result is about those, and not about the entries that follow.
func Estimate(groups ...*edgereelv1.CatchUp) (Trend, time.Duration) {
	var entries, snapshots backlog
	for _, g := range groups {
		if g.GetSnapshotBytes() > 0 {
			snapshots.add(g, g.GetSnapshotRemainingBytes())
		} else {
			entries.add(g, g.GetBehindEntries())
		}
	}
	if snapshots.groups > 0 {
		return snapshots.estimate()
	}
	return entries.estimate()
}

// backlog is a sum of either entries or bytes.
type backlog struct {
	groups                   int
	remaining, gainPerSecond float64
	observedMS               int64
}

func (b *backlog) add(g *edgereelv1.CatchUp, remaining uint64) {
	b.groups++
	b.remaining += float64(remaining)
	b.observedMS = max(b.observedMS, g.GetObservedMs())
	if g.GetObservedMs() >= gainingAfterMS {
		b.gainPerSecond += 1000 * float64(g.GetGained()) / float64(g.GetObservedMs())
	}
}

func (b *backlog) estimate() (Trend, time.Duration) {
	switch {
	case b.remaining < b.gainPerSecond*maxEstimate.Seconds():
		return Gaining, max(time.Duration(b.remaining/b.gainPerSecond*float64(time.Second)).Round(time.Second), time.Second)
	case b.observedMS >= notGainingAfterMS:
		return NotGaining, 0
	}
	return Unknown, 0
}
