package healthpoll

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"
)

// This file tells a dead link from a dead voter (PROTOCOL 32). A poll misses a voter that does not
// respond, although another voter reaches it.

const (
	// A miss is confirmed after confirmIntervals, by when the other voters would have noticed that the
	// voter has died. A link is dead if the first miss of its present outage is confirmed.
	confirmIntervals = callIntervals + 2
	// A flapping link is dead as soon as it fails after flappingMisses confirmed misses within missIntervals.
	flappingMisses = 3
	missIntervals  = 30
)

// linkState is what the polls so far show about this node's own links.
type linkState struct {
	// misses holds the start of each recent poll that missed a voter.
	misses map[string][]time.Time
	// outages holds the first miss since a voter last responded.
	outages map[string]time.Time
	// dead lists the far ends of the dead links. linkedAt is when there last was one, or else when
	// this node started, because it may have had one before.
	dead     []string
	linkedAt time.Time
}

func (s *Service) trackLinks(before linkState, p *poll) linkState {
	links := linkState{misses: map[string][]time.Time{}, outages: map[string]time.Time{}, linkedAt: cmp.Or(before.linkedAt, p.began)}
	confirmed := func(miss time.Time) bool { return p.began.Sub(miss).Round(s.Interval) >= confirmIntervals*s.Interval }
	for _, name := range slices.Sorted(maps.Keys(p.peers)) {
		if !p.othersReach(name) {
			continue
		}
		misses := slices.DeleteFunc(slices.Clone(before.misses[name]), func(at time.Time) bool { return p.began.Sub(at) > missIntervals*s.Interval })
		if !p.peers[name].responded {
			misses, links.outages[name] = append(misses, p.began), cmp.Or(before.outages[name], p.began)
			flaps := len(misses) >= flappingMisses && confirmed(misses[flappingMisses-1])
			// A congested link also loses polls, and a new leader would only restart its transfers.
			_, connected := s.RTT(name)
			if !connected && (flaps || confirmed(links.outages[name])) {
				links.dead, links.linkedAt = append(links.dead, name), time.Now()
			}
		}
		if len(misses) > 0 {
			links.misses[name] = misses
		}
	}
	return links
}

// othersReach reports whether a voter that responded to this poll reaches the given one.
func (p *poll) othersReach(name string) bool {
	for _, other := range p.peers {
		if other.responded && slices.Contains(other.Reached, name) {
			return true
		}
	}
	return false
}

func (s *Service) logLinks(before, now linkState) {
	switch {
	case slices.Equal(before.dead, now.dead):
	case len(now.dead) > 0:
		s.Roster.Log.Warn("this node cannot reach running voters, so it hands leadership to a voter that can: check the route and the firewalls between them", "voters", now.dead)
	default:
		s.Roster.Log.Info("this node reaches every voter that the others reach again")
	}
}

// HasDeadLink reports whether this node cannot reach a voter that another voter reaches.
func (s *Service) HasDeadLink() bool { return len(s.lastPoll().links.dead) > 0 }

// LinkedFor returns how long another voter has had no dead link. The result is always positive.
func (s *Service) LinkedFor(name string) time.Duration {
	if ms := s.lastPoll().peers[name].LinkedMS; ms > 0 {
		return time.Duration(ms) * time.Millisecond
	}
	return math.MaxInt64 // it has not reported yet
}

// BetterConnected returns those of the given voters that should lead a group instead of this node:
// they are healthy, reach both ends of this node's dead links, and have none themselves.
func (s *Service) BetterConnected(group uint32, voters []string) (better []string) {
	p := s.lastPoll()
	if len(p.links.dead) == 0 {
		return nil
	}
	ends := append(slices.Clone(p.links.dead), s.Roster.Config.Node)
	for _, name := range voters {
		other := p.peers[name]
		missesAnEnd := slices.ContainsFunc(ends, func(end string) bool { return !slices.Contains(other.Reached, end) })
		if !missesAnEnd && len(other.DeadLinks) == 0 && other.problem(group, p.own[0][group].commitIndex) == "" {
			better = append(better, name)
		}
	}
	return better
}
