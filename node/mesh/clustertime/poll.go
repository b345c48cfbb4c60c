package clustertime

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	// Interval is the time between two polls of the voters' clocks, and the timeout of each.
	Interval = 2 * time.Second
	// retryPause replaces Interval while cluster time is unknown.
	retryPause = 200 * time.Millisecond
	// warnEvery limits the warnings about an unknown time or a wrong host clock.
	warnEvery = time.Minute
)

// Config connects a Clock to the voters. All fields are required.
type Config struct {
	Node string
	// Groups returns the voters of some Raft groups. The first group with a quorum sets the time.
	Groups func() [][]string
	// Read returns another node's host clock in Unix milliseconds.
	Read func(ctx context.Context, node string) (int64, error)
	// Skew receives the largest certain difference between the host's clock and a voter's.
	Skew func(time.Duration)
	Log  *slog.Logger
}

// reading bounds a voter's clock, which was read at some moment during a call.
type reading struct {
	voter            string
	earliest, latest estimate
	err              error
}

// distance returns the least by which the voter's clock differs from another clock's current time.
func (r reading) distance(now time.Time) time.Duration {
	return max(r.earliest.now().Sub(now), now.Sub(r.latest.now()), 0)
}

// Run polls the voters until ctx is done. Only one call may run.
func (c *Clock) Run(ctx context.Context, cfg Config) {
	for warnAt := time.Now().Add(5 * Interval); ctx.Err() == nil; {
		c.pollGroups(ctx, cfg)
		switch off := c.host().Round(0).Sub(c.Now()); {
		case time.Now().Before(warnAt):
		case !c.Known():
			warnAt = time.Now().Add(warnEvery)
			cfg.Log.Warn("this node neither uploads backups nor dates changes of the registry", "error", ErrUnknown)
		case off.Abs() > time.Second:
			warnAt = time.Now().Add(warnEvery)
			cfg.Log.Warn("this host's clock is off, so the node uses the voters' time: fix time synchronization (NTP)", "ahead_ms", off.Milliseconds())
		}
		if c.Known() {
			wait.Next(ctx, Interval)
		} else {
			wait.For(ctx, retryPause)
		}
	}
}

func (c *Clock) pollGroups(ctx context.Context, cfg Config) {
	var tried [][]string
	var all []reading
	for _, voters := range cfg.Groups() {
		voters = slices.Sorted(slices.Values(voters))
		if slices.ContainsFunc(tried, func(other []string) bool { return slices.Equal(other, voters) }) {
			continue
		}
		readings, agreed := c.poll(ctx, cfg, voters)
		if tried, all = append(tried, voters), append(all, readings...); agreed {
			break
		}
	}
	var skew time.Duration
	wrong := map[string]bool{}
	for _, r := range all {
		skew = max(skew, r.distance(c.host()))
		wrong[r.voter] = c.Known() && r.distance(c.Now()) > consensus.MaxClockDrift
	}
	c.wrong.Store(&wrong)
	cfg.Skew(skew)
}

// poll reads the clocks of one group. It uses each reading at once, so that a voter that is down
// does not delay a starting node.
func (c *Clock) poll(ctx context.Context, cfg Config, voters []string) (readings []reading, agreed bool) {
	ctx, cancel := context.WithTimeout(ctx, Interval)
	defer cancel()
	results := make(chan reading)
	for _, voter := range voters {
		go func() {
			r := c.read(ctx, cfg, voter)
			for r.err != nil && !c.Known() && wait.For(ctx, retryPause) {
				r = c.read(ctx, cfg, voter)
			}
			results <- r
		}()
	}
	for range voters {
		if r := <-results; r.err == nil {
			readings = append(readings, r)
			agreed = c.adjust(readings, len(voters)/2+1)
		}
	}
	return readings, agreed
}

func (c *Clock) read(ctx context.Context, cfg Config, voter string) reading {
	sent := time.Now()
	ms, err := c.host().UnixMilli(), error(nil)
	if voter != cfg.Node {
		ms, err = cfg.Read(ctx, voter)
	}
	return reading{voter, estimate{time.UnixMilli(ms), time.Now()}, estimate{time.UnixMilli(ms + 1), sent}, err}
}

// adjust moves cluster time only as far as a quorum of the readings demands, which is to their
// median if all voters respond. It returns false, and does nothing, unless a quorum's clocks agree.
func (c *Clock) adjust(readings []reading, quorum int) (agreed bool) {
	var earliest, latest []time.Time
	for _, r := range readings {
		earliest, latest = append(earliest, r.earliest.now()), append(latest, r.latest.now())
	}
	slices.SortFunc(earliest, time.Time.Compare)
	slices.SortFunc(latest, time.Time.Compare)
	for i := quorum - 1; i < len(readings); i++ {
		agreed = agreed || earliest[i].Sub(earliest[i+1-quorum]) <= consensus.MaxClockDrift
	}
	if !agreed {
		return false
	}
	now := c.host().Round(0)
	if e := c.agreed.Load(); e != nil {
		now = e.now()
	}
	if atLeast := earliest[len(readings)-quorum]; now.Before(atLeast) {
		now = atLeast
	} else if atMost := latest[quorum-1]; now.After(atMost) {
		now = atMost
	}
	if c.agreed.Swap(&estimate{now, time.Now()}) == nil {
		close(c.known)
	}
	return true
}
