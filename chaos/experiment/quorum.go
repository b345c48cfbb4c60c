package experiment

import (
	"slices"
	"strconv"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// QuorumLoss is a time in which the faults certainly left a shard without a quorum.
type QuorumLoss struct {
	Shard     uint32  `json:"shard"`
	AtSeconds float64 `json:"at_s"`
	Seconds   float64 `json:"seconds"`
	// Acknowledged counts the shard's writes that were both sent and acknowledged in that time.
	// It must be 0.
	Acknowledged int `json:"acknowledged"`
}

// obstacle keeps a node from voting, or from talking to a peer if one is named.
type obstacle struct {
	period
	node, peer string
}

// withoutQuorum returns, by shard, the periods in which no voter could talk to a majority.
func withoutQuorum(shards []Voters, obstacles []obstacle) map[uint32][]period {
	var changes []int64
	for _, o := range obstacles {
		changes = append(changes, o.from, o.until)
	}
	slices.Sort(changes)
	changes = slices.Compact(changes)
	lost := map[uint32][]period{}
	for i := 1; i < len(changes); i++ {
		p := period{changes[i-1], changes[i]}
		active := slices.DeleteFunc(slices.Clone(obstacles), func(o obstacle) bool { return !o.has(p.from) })
		for _, s := range shards {
			switch known := lost[s.Shard]; {
			case len(s.Nodes) == 0 || hasQuorum(s.Nodes, active):
			case len(known) > 0 && known[len(known)-1].until == p.from:
				known[len(known)-1].until = p.until
			default:
				lost[s.Shard] = append(known, p)
			}
		}
	}
	return lost
}

func hasQuorum(voters []string, active []obstacle) bool {
	blocked := func(a, b string) bool {
		return slices.ContainsFunc(active, func(o obstacle) bool { return o.node == a && (o.peer == "" || o.peer == b) })
	}
	return slices.ContainsFunc(voters, func(leader string) bool {
		reached := 0
		for _, voter := range voters {
			if !blocked(leader, voter) && !blocked(voter, leader) {
				reached++
			}
		}
		return 2*reached > len(voters)
	})
}

// injected is a fault with its nodes, and the time between its events.
type injected struct {
	scenario.Injection
	period
	nodes  []string
	healed bool
}

// injections returns the timeline's faults. One that the scenario lacks has no planned duration.
func (e *evidence) injections() (all []injected) {
	plan, healed, faults := e.scenario.Plan(), e.timeline.healed(), scenario.Faults()
	for _, event := range e.timeline.Events {
		if event.Kind != EventInject || faults[event.Fault] == nil {
			continue
		}
		f := injected{Injection: scenario.Injection{Fault: faults[event.Fault]}, period: period{event.AtNS, e.timeline.EndedNS}, nodes: event.Nodes}
		if event.ID >= 1 && event.ID <= len(plan) && plan[event.ID-1].Fault.Name == event.Fault {
			f.Injection = plan[event.ID-1]
		}
		if at, ok := healed[event.ID]; ok {
			f.until, f.healed = at, true
		}
		all = append(all, f)
	}
	return all
}

// severs reports whether the fault may keep its nodes or links out of a quorum, and whether it
// must do so throughout. A node in a crash loop or behind a dead forwarder can still vote.
func (f injected) severs() (may, must bool) {
	switch f.Fault.Name {
	case "pause", "disk_full", "disk_hang", "fsync_error", "lose_unsynced", "torn_write", "lose_disk", "old_disk", "cut", "black_hole", "mute", "deaf":
		return true, true
	case "loss", "corrupt":
		percent, _ := strconv.ParseFloat(f.With["percent"], 64) // invalid values were rejected earlier
		return percent == 100, percent == 100
	}
	return f.Fault.Downs || f.Fault.Name == "flap", keepsStopped(f.Fault.Name)
}

// inEffect returns the time in which the fault was certainly in effect. Injecting and healing can
// each take seconds, and the events enclose both. In between, the runner waits for the planned
// duration, unless the run is aborted.
func (f injected) inEffect() (p period, known bool) {
	p = period{max(f.from, f.until-int64(f.For)), min(f.until, f.from+int64(f.For))}
	return p, f.healed && f.length() > f.For-clockSlack && p.from < p.until
}

// undoes reports whether the fault may start or resume a node that another one has taken down.
func (f injected) undoes(other injected, node string) bool {
	return f.period != other.period && f.overlaps(other.period) && slices.Contains(f.nodes, node) &&
		(f.Fault.Downs || f.Fault.Name == "starve") && (!keepsStopped(f.Fault.Name) || !keepsStopped(other.Fault.Name))
}

// peers returns the other ends of a link fault. If they depended on the cluster's state, it
// returns all nodes, and exact is false.
func (e *evidence) peers(f injected) (names []string, exact bool) {
	c := e.cluster()
	if f.Peer.IsZero() || f.Peer.Role != "" || f.Peer.Shard != 0 || !c.Own {
		return c.Nodes, f.Peer.IsZero()
	}
	for _, m := range f.Peer.Choose(e.scenario.Target.Members()) {
		names = append(names, m.Node)
	}
	return names, true
}

// quorumLosses returns, by shard, when a quorum may have been missing, which excuses a refusal,
// and when it must have been, which forbids an acknowledgement.
func (e *evidence) quorumLosses() (possible, certain map[uint32][]period) {
	all := e.injections()
	// The timeline does not say which voters a shard had during a rebalance.
	sameVoters := !slices.ContainsFunc(all, func(f injected) bool { return f.Fault.Name == faultGrow })
	var atMost, atLeast []obstacle
	for _, f := range all {
		may, must := f.severs()
		if !may {
			continue
		}
		inEffect, known := f.inEffect()
		add := func(node, peer string, sure bool) {
			atMost = append(atMost, obstacle{f.period, node, peer})
			if sure && must && known && sameVoters {
				atLeast = append(atLeast, obstacle{inEffect, node, peer})
			}
		}
		for _, node := range f.nodes {
			if !f.Fault.Link {
				add(node, "", !slices.ContainsFunc(all, func(other injected) bool { return other.undoes(f, node) }))
				continue
			}
			peers, exact := e.peers(f)
			for _, peer := range peers {
				if peer != node && (f.Fault.Name != "deaf" || !slices.Contains(f.nodes, peer)) { // deaf nodes hear each other
					add(node, peer, exact)
				}
			}
		}
	}
	c := e.cluster()
	// A voter that has left by the end of the run may have been part of a quorum before.
	complete := slices.DeleteFunc(slices.Clone(c.Shards), func(s Voters) bool { return c.Own && len(s.Nodes) != len(e.scenario.Target.ShardVoters(1)) })
	return withoutQuorum(c.Shards, atMost), withoutQuorum(complete, atLeast)
}

// measureQuorum counts the writes that were acknowledged without a quorum.
func (r *Result) measureQuorum(e *evidence) {
	var certain map[uint32][]period
	r.maybeNoQuorum, certain = e.quorumLosses()
	for _, s := range e.cluster().Shards {
		for _, p := range certain[s.Shard] {
			if p.from += int64(settleTime); p.from < p.until {
				r.QuorumLosses = append(r.QuorumLosses, QuorumLoss{
					Shard: s.Shard, AtSeconds: time.Duration(p.from - r.Timeline.BeganNS).Seconds(), Seconds: p.length().Seconds(),
					Acknowledged: acknowledgedWithin(r.Records, p, s.Shard),
				})
			}
		}
	}
}

// mayLackQuorum reports whether any shard may have had no quorum at some time in p.
func (r *Result) mayLackQuorum(p period) bool {
	for _, lost := range r.maybeNoQuorum {
		if slices.ContainsFunc(lost, p.overlaps) {
			return true
		}
	}
	return false
}

// inconclusive reports whether too few writes were acknowledged. Those that failed while a quorum
// was missing do not count, because their number only reflects how long the scenario's outage is.
func (r *Result) inconclusive() bool {
	if r.AckedPercent >= leastAcknowledged {
		return false
	}
	counted := 0
	for i := range r.Records {
		if rec := &r.Records[i]; rec.Mutating() && (rec.Effect == history.Applied || !r.mayLackQuorum(period{rec.CallNS, rec.ReturnNS})) {
			counted++
		}
	}
	return r.Acknowledged == 0 || 100*r.Acknowledged < leastAcknowledged*counted
}

// judgeQuorum checks that nothing was acknowledged without a quorum, and that a scenario which
// expects an outage had one.
func (r *Result) judgeQuorum(e *evidence, worse func(Verdict, string, ...any)) {
	expected := e.scenario.Expect == scenario.RefusedThenResumes
	for _, l := range r.QuorumLosses {
		switch {
		case l.Acknowledged == 0:
		case e.cluster().Own:
			worse(MoneyBroken, "%d operations were acknowledged without a majority, by shard %d in the %.1f s from %.1f s", l.Acknowledged, l.Shard, l.Seconds, l.AtSeconds)
		case expected: // The runner cannot know what a command did to an existing cluster.
			worse(Aborted, "shard %d acknowledged %d operations in the %.1f s from %.1f s, when it should have had no quorum; check that the faults took effect",
				l.Shard, l.Acknowledged, l.Seconds, l.AtSeconds)
		}
	}
	stopped := slices.ContainsFunc(r.Faults, func(o Outage) bool { return o.AckedDuring == 0 })
	if expected && len(r.Faults) > 0 && len(r.QuorumLosses) == 0 && !stopped {
		worse(Aborted, "the scenario expects %s, but play went on and no shard was known to lack a quorum for over %s; let faults overlap on a majority of the voters",
			scenario.RefusedThenResumes, settleTime)
	}
}
