package experiment

import (
	"slices"
	"time"
)

// Gap holds the longest waits of one shard's players after a fault.
type Gap struct {
	Shard uint32 `json:"shard"`
	// Led is true if the fault affected the shard's leader.
	Led bool `json:"led"`
	// FaultMS is the longest wait that began during the fault. ReturnMS is the longest that began
	// with the healing or later.
	FaultMS  float64 `json:"fault_ms"`
	ReturnMS float64 `json:"return_ms"`
	// LeaderlessMS is the longest time before the next fault during which no node
	// reported itself as the shard's leader.
	LeaderlessMS float64 `json:"leaderless_ms"`
}

// Gaps breaks the recovery times down by shard, with one sample for each fault and shard.
type Gaps struct {
	// Fault is the distribution of Gap.FaultMS. Each fault contributes the shards
	// whose leader it affected, or all shards if it affected no leader.
	Fault Spread `json:"fault"`
	// Return is the distribution of Gap.ReturnMS, the longest wait after a fault was
	// healed, over all faults and shards.
	Return Spread `json:"return"`
	// Noticed counts the healed faults after which a player waited over 100 ms longer
	// than usual.
	Noticed int `json:"noticed"`
	// Usual is the distribution of all waits before the first fault.
	Usual Spread `json:"usual"`
	// Leaderless is the time without a leader, for the same shards as Fault.
	Leaderless Spread `json:"leaderless"`
}

// noticeable is the extra delay that a player is assumed to notice.
const noticeable = 100 * time.Millisecond

// usualWaits returns the distribution of the waits that lie within a period.
func usualWaits(players []waiter, quiet period) Spread {
	var waits []float64
	for _, p := range players {
		for _, wait := range p.waits {
			if quiet.has(wait.from) && quiet.has(wait.until) {
				waits = append(waits, milliseconds(wait.length()))
			}
		}
	}
	return spread(waits)
}

// summarize fills in everything but s.Usual, which it needs.
func (s *Gaps) summarize(outages []Outage) {
	var faults, returns, leaderless []float64
	for _, o := range outages {
		hit := slices.ContainsFunc(o.Shards, func(g Gap) bool { return g.Led })
		noticed := false
		for _, g := range o.Shards {
			if g.Led || !hit {
				faults, leaderless = append(faults, g.FaultMS), append(leaderless, g.LeaderlessMS)
			}
			returns = append(returns, g.ReturnMS)
			noticed = noticed || g.ReturnMS > s.Usual.P50MS+milliseconds(noticeable)
		}
		if noticed {
			s.Noticed++
		}
	}
	s.Fault, s.Return, s.Leaderless = spread(faults), spread(returns), spread(leaderless)
}

// gaps finds each shard's longest wait before and after the healing.
func (o *Outage) gaps(players []waiter, measured period, healed int64, leaders map[uint32]string) {
	byShard := map[uint32]*Gap{}
	for _, p := range players {
		g := byShard[p.shard]
		if g == nil {
			g = &Gap{Shard: p.shard, Led: slices.Contains(o.Nodes, leaders[p.shard])}
			byShard[p.shard] = g
		}
		for _, wait := range p.during(measured) {
			longest := &g.FaultMS
			if wait.until > healed && wait.from >= max(healed-int64(noticeable), measured.from+int64(noticeable)) {
				longest = &g.ReturnMS
			}
			*longest = max(*longest, milliseconds(wait.length()))
		}
	}
	o.Shards = make([]Gap, 0, len(byShard))
	for _, g := range byShard {
		o.Shards = append(o.Shards, *g)
	}
	slices.SortFunc(o.Shards, func(a, b Gap) int { return int(a.Shard) - int(b.Shard) })
}

// leaderless sets each shard's LeaderlessMS from the events since the fault.
func (o *Outage) leaderless(since []Event, until int64) {
	for _, e := range since {
		if e.AtNS-e.LeaderlessNS >= until {
			break
		}
		for i := range o.Shards {
			if g := &o.Shards[i]; e.Kind == EventLeader && e.Shard == g.Shard {
				g.LeaderlessMS = max(g.LeaderlessMS, milliseconds(time.Duration(e.LeaderlessNS)))
			}
		}
	}
}
