package experiment

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/edgereel/edgereel/chaos/history"
)

// Gap is what a fault, and the return of what it hit, cost one shard. A gap of players
// is the longest time between two acknowledgements of one of them, from their history.
type Gap struct {
	Shard uint32 `json:"shard"`
	// Led says that the fault hit the shard's leader.
	Led bool `json:"led"`
	// FaultMS is the gap from the fault until each player was answered again, and
	// whatever comes after it until the fault is healed; ReturnMS the one from then
	// until the next fault.
	FaultMS  float64 `json:"fault_ms"`
	ReturnMS float64 `json:"return_ms"`
	// LeaderlessMS is the longest time until the next fault during which no node said
	// that it leads the shard.
	LeaderlessMS float64 `json:"leaderless_ms"`
}

// Gaps is the summary of the gaps of a run. Each fault has one gap for each shard.
type Gaps struct {
	// Fault is over the shards whose leader was hit, or over all where no leader was hit.
	Fault Spread `json:"fault"`
	// Return is over all shards, after each fault was healed.
	Return Spread `json:"return"`
	// Noticed counts the returns at which a player waited for more than a tenth of a
	// second longer than usual.
	Noticed int `json:"noticed"`
	// Usual is the time between two acknowledgements of a player before the first fault.
	Usual Spread `json:"usual"`
	// Leaderless is how long no node said that it leads, over the same shards as Fault.
	Leaderless Spread `json:"leaderless"`
}

// noticeable is how much longer than usual a player has to wait to feel it.
const noticeable = 100 * time.Millisecond

// answer is one acknowledgement of a player.
type answer struct{ call, ret int64 }

// seat is one player's story in a shard.
type seat struct {
	shard   uint32
	answers []answer
}

// seats gives the acknowledgements of each player, in order. records are in order of
// their return.
func seats(records []history.Record) []seat {
	byWallet := map[string]*seat{}
	for i := range records {
		r := &records[i]
		if !r.Mutating() || r.Effect != history.Applied || r.Shard == 0 {
			continue
		}
		s := byWallet[r.Wallet]
		if s == nil {
			s = &seat{shard: r.Shard}
			byWallet[r.Wallet] = s
		}
		s.answers = append(s.answers, answer{r.CallNS, r.ReturnNS})
	}
	all := make([]seat, 0, len(byWallet))
	for _, s := range byWallet {
		all = append(all, *s)
	}
	return all
}

// gap is the longest one of the player at a fault, and at the return: from is when the
// fault came, back when it was healed, until when the next came.
func (s *seat) gap(from, back, until int64) (atFault, atReturn time.Duration) {
	again := false // whether something was answered that was asked for after the fault
	first := sort.Search(len(s.answers), func(i int) bool { return s.answers[i].ret >= from })
	for i := max(first, 1); i < len(s.answers); i++ {
		before, now := s.answers[i-1], s.answers[i]
		if before.ret >= until || again && now.ret >= until {
			break // the next fault's
		}
		waited := time.Duration(now.ret - before.ret)
		if !again || now.ret <= back || before.ret < back-int64(noticeable) { // it began without the return
			atFault = max(atFault, waited)
		} else {
			atReturn = max(atReturn, waited)
		}
		again = again || now.call >= from
	}
	return atFault, atReturn
}

// pace is how long players wait from one acknowledgement to the next between two
// moments.
func pace(all []seat, from, until int64) Spread {
	var waits []float64
	for _, s := range all {
		for i := 1; i < len(s.answers); i++ {
			if s.answers[i-1].ret >= from && s.answers[i].ret < until {
				waits = append(waits, milliseconds(time.Duration(s.answers[i].ret-s.answers[i-1].ret)))
			}
		}
	}
	return spread(waits)
}

// gaps measures every fault that lasts, shard by shard, and sums them up.
func (r *Result) gaps() {
	players := seats(r.Records)
	steady := r.Timeline.BeganNS
	leaders := map[uint32]string{}
	var outage int
	var faults, returns, leaderless []float64
	for at, e := range r.Timeline.Events {
		switch {
		case e.Kind == EventLeader && len(e.Nodes) == 1:
			leaders[e.Shard] = e.Nodes[0]
		case e.Kind == EventSteady && outage == 0:
			steady = e.AtNS
		case e.Kind == EventInject:
			o := &r.Faults[outage]
			if outage == 0 {
				r.Gaps.Usual = pace(players, steady, e.AtNS)
			}
			outage++
			until := r.Timeline.EndedNS
			if outage < len(r.Faults) {
				until = r.Timeline.BeganNS + int64(r.Faults[outage].AtSeconds*float64(time.Second))
			}
			o.gaps(players, e, until, leaders)
			o.leaderless(r.Timeline.Events[at:], until)
		}
	}
	for _, o := range r.Faults {
		hit := slices.ContainsFunc(o.Shards, func(g Gap) bool { return g.Led })
		noticed := false
		for _, g := range o.Shards {
			if g.Led || !hit {
				faults, leaderless = append(faults, g.FaultMS), append(leaderless, g.LeaderlessMS)
			}
			returns = append(returns, g.ReturnMS)
			noticed = noticed || g.ReturnMS > r.Gaps.Usual.P50MS+milliseconds(noticeable)
		}
		if noticed {
			r.Gaps.Noticed++
		}
	}
	r.Gaps.Fault, r.Gaps.Return, r.Gaps.Leaderless = spread(faults), spread(returns), spread(leaderless)
}

// gaps measures what players of each shard waited until the next fault.
func (o *Outage) gaps(players []seat, fault Event, until int64, leaders map[uint32]string) {
	back := fault.AtNS + int64(o.Seconds*float64(time.Second))
	byShard := map[uint32]*Gap{}
	for _, p := range players {
		g := byShard[p.shard]
		if g == nil {
			g = &Gap{Shard: p.shard, Led: slices.Contains(o.Nodes, leaders[p.shard])}
			byShard[p.shard] = g
		}
		atFault, atReturn := p.gap(fault.AtNS, back, until)
		g.FaultMS, g.ReturnMS = max(g.FaultMS, milliseconds(atFault)), max(g.ReturnMS, milliseconds(atReturn))
	}
	o.Shards = make([]Gap, 0, len(byShard))
	for _, g := range byShard {
		o.Shards = append(o.Shards, *g)
	}
	slices.SortFunc(o.Shards, func(a, b Gap) int { return int(a.Shard) - int(b.Shard) })
}

// leaderless takes from the events since a fault how long shards had no leader.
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

// leaderlessTooLong names the times that a shard had no leader for longer than limit.
func (t *Timeline) leaderlessTooLong(limit time.Duration) (told []string) {
	for _, e := range t.Events {
		if without := time.Duration(e.LeaderlessNS); limit > 0 && without > limit {
			told = append(told, fmt.Sprintf("shard %d had no leader for %d ms until %.1f s, %s are allowed",
				e.Shard, without.Milliseconds(), time.Duration(e.AtNS-t.BeganNS).Seconds(), limit))
		}
	}
	return told
}
