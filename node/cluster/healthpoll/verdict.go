package healthpoll

import (
	"errors"
	"fmt"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/shards/health"
)

// Verdict judges a group in which this node votes. Only the leader's verdict is published.
func (s *Service) Verdict(group uint32, voters []string) *edgereelv1.GroupHealth {
	p := s.lastPoll()
	own := peer{report: s.report(p, sample{group: s.state(group)}), responded: true}
	var judged []*edgereelv1.VoterHealth
	for _, name := range voters {
		heard := p.peers[name]
		switch {
		case name == s.Roster.Config.Node:
			heard = own
		case time.Since(p.began) > validIntervals*s.Interval:
			heard = peer{}
		}
		v := &edgereelv1.VoterHealth{Node: name, Region: s.Roster.RegionOf(name), Problem: heard.problem(group, own.Replicas[group].DueIndex)}
		if heard.lagExplainsProblem(group) && v.GetProblem() != "" {
			v.CatchUp = p.lags[replicaID{group, name}].catchUp()
		}
		if heard.responded {
			v.Draining = heard.Draining
			v.Unreached = slices.DeleteFunc(slices.Clone(voters), func(other string) bool { return other == name || slices.Contains(heard.Reached, other) })
		}
		judged = append(judged, v)
	}
	return health.Judge(judged)
}

func (p peer) problem(group uint32, dueIndex uint64) string {
	replica, found := p.Replicas[group]
	switch {
	case !p.responded:
		return "it does not respond to the leader"
	case !found:
		return "it has no replica"
	case p.clockOffset > consensus.MaxClockDrift:
		return fmt.Sprintf("its clock differs from the leader's by more than %s", consensus.MaxClockDrift)
	}
	return replica.Problem(dueIndex)
}

// Ready returns nil if this node's replica of a shard is healthy by its leader's last report. An
// old report counts, because a busy leader must not take its followers out of service. Nor must a dead
// link, so a replica that was healthy gets time to receive a new leader and to catch up with it.
func (s *Service) Ready(shard uint32) error {
	p, st := s.lastPoll(), s.state(shard)
	awaitsHandover := (st.Leader == "" || len(p.links.misses) > 0) && p.othersHaveLeader(shard)
	if awaitsHandover && !st.hasOwnFault() && time.Since(p.readyAt[shard]) < handoverIntervals*s.Interval {
		return nil
	}
	return s.checkReplica(p, shard, st)
}

// othersHaveLeader reports whether a voter that responded to this poll knows a leader of a shard.
func (p *poll) othersHaveLeader(shard uint32) bool {
	for _, other := range p.peers {
		if other.responded && other.Replicas[shard].Leader != "" {
			return true
		}
	}
	return false
}

func (s *Service) trackReadiness(before, p *poll) map[uint32]time.Time {
	readyAt := map[uint32]time.Time{}
	for shard, st := range p.own[len(p.own)-1] {
		if readyAt[shard] = before.readyAt[shard]; s.checkReplica(p, shard, st) == nil {
			readyAt[shard] = p.began
		}
	}
	return readyAt
}

func (s *Service) checkReplica(p *poll, shard uint32, st state) error {
	dueIndex, known := uint64(0), true
	if st.Leader != s.Roster.Config.Node {
		dueIndex, known = p.dueIndex(shard, st.Leader)
	}
	if problem := st.Problem(dueIndex); problem != "" {
		return errors.New(problem)
	}
	if !known {
		return fmt.Errorf("the leader %s has not reported its position yet", st.Leader)
	}
	return nil
}

// dueIndex returns the entry that a leader's followers must have applied. If the leader became a
// voter after this poll, the shard's other voters stand in for it, so that a move makes nobody unready.
func (p *poll) dueIndex(shard uint32, leader string) (index uint64, known bool) {
	if heard, polled := p.peers[leader]; polled {
		return heard.Replicas[shard].DueIndex, heard.known
	}
	for _, other := range p.peers {
		if replica, found := other.Replicas[shard]; found {
			index, known = max(index, replica.DueIndex), true
		}
	}
	return index, known
}
