package keystore

import (
	"maps"
	"slices"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/transport"
)

// Votes reports whether the trust record or node.yaml names a node as a voter. known is
// false if they do not say what the node is. A voter that has left its Raft groups still
// holds every key, so it counts as a voter until it is decommissioned or revoked.
func (v *View) Votes(node string) (votes, known bool) {
	r := v.from.record
	if r.Out[node] {
		return false, true
	}
	if votes, known = r.Voters[node]; known {
		return votes, true
	}
	if i, invited := r.Invitations[node]; invited && i.Used() != nil {
		return i.Used().Votes(), true
	}
	// A founder's name may have been given to another host since.
	votes = r.Nodes[node] == 0 && slices.Contains(v.founders, node)
	return votes, votes
}

// JoinedVoters returns the sorted names of the voters that the trust record lists.
func (v *View) JoinedVoters() []string {
	voters := v.from.record.Voters
	return slices.DeleteFunc(slices.Sorted(maps.Keys(voters)), func(node string) bool { return !voters[node] })
}

// RestrictsEdges reports whether edges have fewer rights than voters. Once true, it
// stays true.
func (v *View) RestrictsEdges() bool { return v.alwaysRestricted || v.from.record.EdgesRestricted }

func foundersOf(cfg *config.Config) []string {
	founders := slices.Clone(cfg.Registry.Voters)
	for _, s := range cfg.Shards {
		founders = append(founders, s.Voters...)
	}
	slices.Sort(founders)
	return slices.Compact(founders)
}

func anyRestrictsEdges(authorities []byte) bool {
	certs, _ := transport.ParseCertificates(authorities) // validating the credentials reports the error
	return slices.ContainsFunc(certs, transport.RestrictsEdges)
}
