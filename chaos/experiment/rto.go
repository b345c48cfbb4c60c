package experiment

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/internal/stats"
)

// Outage measures the effect of one fault on the players.
type Outage struct {
	ID        int      `json:"id"`
	Fault     string   `json:"fault"`
	Nodes     []string `json:"nodes"`
	AtSeconds float64  `json:"at_s"`
	Seconds   float64  `json:"seconds"`
	// ShowedSeconds is for how long the other nodes of an existing cluster reported the fault. They
	// take a few seconds to notice it. It is missing if that was not measured.
	ShowedSeconds float64 `json:"showed_s,omitempty"`
	// RTO is the distribution of the players' recovery times. A player's recovery time is their
	// longest wait from the injection until the next fault or the end, and at least until the
	// healing. A wait lasts from a request until the player is served, through all failures.
	RTO Spread `json:"rto"`
	// AckedDuring counts the operations that were sent at least a second after the
	// fault began and were acknowledged before the fault was healed.
	AckedDuring int `json:"acked_during"`
	// NeverAcked counts the players who waited in that time and were never served.
	NeverAcked int `json:"never_acked"`
	// WaitsMS holds the individual times that RTO summarizes, in ascending order.
	WaitsMS []float64 `json:"waits_ms"`
	// Shards holds the longest waits on each shard.
	Shards []Gap `json:"shards"`
	// Clients is set if the scenario has load.own_clients.
	Clients *load.Impact `json:"clients,omitempty"`
}

// Spread is a distribution of times.
type Spread struct {
	Count int     `json:"count"`
	P50MS float64 `json:"p50_ms"`
	P99MS float64 `json:"p99_ms"`
	MaxMS float64 `json:"max_ms"`
}

// settleTime is how long a fault may need to take effect.
const settleTime = time.Second

// healed returns when each fault was healed, by ID.
func (t *Timeline) healed() map[int]int64 {
	healed := map[int]int64{}
	for _, e := range t.Events {
		if e.Kind == EventHeal {
			healed[e.ID] = e.AtNS
		}
	}
	return healed
}

// measureFaults measures how long the players waited after each fault.
func (r *Result) measureFaults() {
	t := &r.Timeline
	players, healed := waiters(t, r.Records), t.healed()
	steady, leaders := t.BeganNS, map[uint32]string{}
	for at, e := range t.Events {
		switch {
		case e.Kind == EventLeader && len(e.Nodes) == 1:
			leaders[e.Shard] = e.Nodes[0]
		case e.Kind == EventSteady:
			steady = e.AtNS
		case e.Kind == EventInject:
			if len(r.Faults) == 0 {
				r.Gaps.Usual = usualWaits(players, period{steady, e.AtNS})
			}
			lasted, measured, later := period{e.AtNS, cmp.Or(healed[e.ID], t.EndedNS)}, period{e.AtNS, t.EndedNS}, t.Events[at+1:]
			if next := slices.IndexFunc(later, func(e Event) bool { return e.Kind == EventInject }); next >= 0 {
				measured.until = max(later[next].AtNS, healed[e.ID])
			}
			if len(r.Faults) == 0 && onlyWatches(r.Played) {
				measured.from = steady // a run that only watches may have missed an earlier fault
			}
			o := Outage{
				ID: e.ID, Fault: e.Fault, Nodes: e.Nodes, AtSeconds: time.Duration(e.AtNS - t.BeganNS).Seconds(), Seconds: lasted.length().Seconds(),
				AckedDuring: acknowledgedWithin(r.Records, period{e.AtNS + int64(settleTime), lasted.until}, 0),
			}
			if heal := slices.IndexFunc(later, func(h Event) bool { return h.Kind == EventHeal && h.ID == e.ID }); heal >= 0 {
				o.ShowedSeconds = time.Duration(later[heal].ShowedNS).Seconds()
			}
			o.measure(players, measured)
			o.gaps(players, measured, lasted.until, leaders)
			o.leaderless(later, measured.until)
			r.Faults = append(r.Faults, o)
		}
	}
	r.RTO = SpreadOf(r.Faults)
	r.Gaps.summarize(r.Faults)
}

func (o *Outage) measure(players []waiter, measured period) {
	o.WaitsMS = []float64{}
	for _, p := range players {
		if waits := p.during(measured); len(waits) > 0 {
			longest := slices.MaxFunc(waits, func(a, b period) int { return cmp.Compare(a.length(), b.length()) })
			o.WaitsMS = append(o.WaitsMS, milliseconds(longest.length()))
		}
		if slices.ContainsFunc(p.waits, func(wait period) bool { return wait.until == never && wait.overlaps(measured) }) {
			o.NeverAcked++
		}
	}
	o.RTO = spread(o.WaitsMS)
}

// acknowledgedWithin counts the writes that were sent and acknowledged within p, on all shards
// if shard is 0. records must be sorted by return time.
func acknowledgedWithin(records []history.Record, p period, shard uint32) (count int) {
	first := sort.Search(len(records), func(i int) bool { return records[i].ReturnNS >= p.from })
	for i := first; i < len(records) && records[i].ReturnNS < p.until; i++ {
		if r := &records[i]; r.Mutating() && r.Effect == history.Applied && r.CallNS >= p.from && (shard == 0 || r.Shard == shard) {
			count++
		}
	}
	return count
}

// judgeRecovery checks that players were active after every fault, and were served in the end.
func (r *Result) judgeRecovery(worse func(Verdict, string, ...any)) {
	unserved := 0
	for i, f := range r.Faults {
		// The next fault may follow before any player's pause is over.
		if !slices.ContainsFunc(r.Faults[i:], func(o Outage) bool { return o.RTO.Count > 0 }) {
			worse(Aborted, "no player was active after %s at %.1f s, so recovery could not be measured", f.Fault, f.AtSeconds)
		}
		if f.NeverAcked > unserved {
			unserved = f.NeverAcked
			worse(SLOMissed, "%d players were never answered again after %s at %.1f s", f.NeverAcked, f.Fault, f.AtSeconds)
		}
	}
}

// SpreadOf returns the distribution of the players' waiting times across the outages.
func SpreadOf(outages []Outage) Spread {
	var waits []float64
	for _, o := range outages {
		waits = append(waits, o.WaitsMS...)
	}
	return spread(waits)
}

// spread sorts waits and returns their distribution.
func spread(waits []float64) Spread {
	slices.Sort(waits)
	s := Spread{Count: len(waits)}
	if len(waits) > 0 {
		s.P50MS, s.P99MS, s.MaxMS = stats.Quantile(waits, 50), stats.Quantile(waits, 99), waits[len(waits)-1]
	}
	return s
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
