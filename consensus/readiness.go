package consensus

import (
	"cmp"
	"time"
)

// readiness ranks the candidates of an early election whose logs are equal. The greatest wins.
type readiness uint8

const (
	// readinessUnknown is the value of a testimony that has none. Equal logs then rank by name alone.
	readinessUnknown readiness = iota
	readinessLeaving
	readinessReplaying
	readinessServing
)

// candidacy is a replica's readiness since its last contact with the leader.
type candidacy struct {
	contact   time.Time
	readiness readiness
}

// readinessIn returns this replica's readiness. The result is fixed until the next contact with a
// leader, or two voters could each find that it is the best candidate, and split the vote.
func (g *Group) readinessIn(s leaderView) readiness {
	last := g.candidacy.Load()
	if last != nil && !s.contact.After(last.contact) {
		return last.readiness
	}
	next := &candidacy{contact: s.contact, readiness: readinessServing}
	switch {
	case g.leaving() || g.machine.fuse.isBlown():
		next.readiness = readinessLeaving
	case g.replaying():
		next.readiness = readinessReplaying
	}
	g.candidacy.CompareAndSwap(last, next)
	return g.candidacy.Load().readiness
}

// compareCandidates returns a positive number if a is the better candidate, and a negative one if
// b is. The log comes first, because Raft elects no replica whose log is behind.
func compareCandidates(a, b testimony) int {
	logs := cmp.Or(cmp.Compare(a.lastTerm, b.lastTerm), cmp.Compare(a.lastIndex, b.lastIndex))
	if a.readiness == readinessUnknown || b.readiness == readinessUnknown {
		return logs
	}
	return cmp.Or(logs, cmp.Compare(a.readiness, b.readiness))
}
