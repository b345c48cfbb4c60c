package experiment

import (
	"slices"
	"sort"
	"time"

	"github.com/edgereel/edgereel/chaos/history"
)

// Gap measures how a fault and its healing affected one shard. A gap is the longest
// time between two consecutive acknowledgements to one player.
type Gap struct {
	Shard uint32 `json:"shard"`
	// Led is true if the fault affected the shard's leader.
	Led bool `json:"led"`
	// FaultMS is the longest time between two acknowledgements to a player during the
	// fault. For this purpose, the fault lasts until it is healed and the player has
	// had a new request acknowledged. ReturnMS is the same measurement from then until
	// the next fault.
	FaultMS  float64 `json:"fault_ms"`
	ReturnMS float64 `json:"return_ms"`
	// LeaderlessMS is the longest time before the next fault during which no node
	// reported itself as the shard's leader.
	LeaderlessMS float64 `json:"leaderless_ms"`
}

// Gaps summarizes how long the faults of a run made players wait between two
// acknowledgements. The longest wait is measured for each fault and shard (see Gap).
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
	// Usual is the time between two acknowledgements of a player before the first fault.
	Usual Spread `json:"usual"`
	// Leaderless is the time without a leader, for the same shards as Fault.
	Leaderless Spread `json:"leaderless"`
}

// noticeable is the extra delay that a player is assumed to notice.
const noticeable = 100 * time.Millisecond

// ack holds the call and return times of an acknowledged operation.
type ack struct{ call, ret int64 }

// playerAcks holds one player's acknowledged operations.
type playerAcks struct {
	shard uint32
	acks  []ack
}

// acksByPlayer groups the acknowledged writes by player. records must be sorted by
// return time.
func acksByPlayer(records []history.Record) []playerAcks {
	byWallet := map[string]*playerAcks{}
	for i := range records {
		r := &records[i]
		if !r.Mutating() || r.Effect != history.Applied || r.Shard == 0 {
			continue
		}
		s := byWallet[r.Wallet]
		if s == nil && r.Kind == history.KindDeposit {
			continue // a wallet may be funded long before its player starts
		}
		if s == nil {
			s = &playerAcks{shard: r.Shard}
			byWallet[r.Wallet] = s
		}
		s.acks = append(s.acks, ack{r.CallNS, r.ReturnNS})
	}
	all := make([]playerAcks, 0, len(byWallet))
	for _, s := range byWallet {
		all = append(all, *s)
	}
	return all
}

// gap returns two maximums of the player's wait between consecutive acknowledgements:
// the longest wait caused by a fault, and the longest caused by healing it. The
// arguments are, in order, the times of the injection, the healing and the next fault.
func (s *playerAcks) gap(from, back, until int64) (atFault, atReturn time.Duration) {
	again := false // whether a request sent after the injection has been acknowledged
	first := sort.Search(len(s.acks), func(i int) bool { return s.acks[i].ret >= from })
	for i := max(first, 1); i < len(s.acks); i++ {
		before, now := s.acks[i-1], s.acks[i]
		if before.ret >= until || again && now.ret >= until {
			break // this gap belongs to the next fault
		}
		waited := time.Duration(now.ret - before.ret)
		if !again || now.ret <= back || before.ret < back-int64(noticeable) { // the healing did not cause this gap
			atFault = max(atFault, waited)
		} else {
			atReturn = max(atReturn, waited)
		}
		again = again || now.call >= from
	}
	return atFault, atReturn
}

// pace returns the distribution of the times between each player's consecutive
// acknowledgements. It covers the interval [from, until).
func pace(all []playerAcks, from, until int64) Spread {
	var waits []float64
	for _, s := range all {
		for i := 1; i < len(s.acks); i++ {
			if s.acks[i-1].ret >= from && s.acks[i].ret < until {
				waits = append(waits, milliseconds(time.Duration(s.acks[i].ret-s.acks[i-1].ret)))
			}
		}
	}
	return spread(waits)
}

// gaps measures, for every fault and shard, the longest time that a player waited
// between two acknowledgements, and summarizes the results in r.Gaps.
func (r *Result) gaps() {
	players := acksByPlayer(r.Records)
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

// gaps measures, for each shard, the longest times that a player went without an
// acknowledgement between this fault and the next.
func (o *Outage) gaps(players []playerAcks, fault Event, until int64, leaders map[uint32]string) {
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
