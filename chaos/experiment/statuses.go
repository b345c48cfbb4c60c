package experiment

import (
	"context"
	"maps"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// registryGroup stands for the registry among the shards, which are numbered from 1.
const registryGroup = 0

// patientStatusLimit is the timeout of a status call on which the verdict depends.
const patientStatusLimit = 2 * time.Second

// statuses holds the status of each node that responded.
type statuses map[string]*edgereelv1.StatusResponse

func (r *run) statuses(ctx context.Context, names []string) statuses {
	all := statuses{}
	for _, name := range names {
		if status, err := r.statusWithin(ctx, name, patientStatusLimit); err == nil {
			all[name] = status
		}
	}
	return all
}

// group is what the nodes report about a shard or the registry.
type group struct {
	shard  uint32
	term   uint64
	voters []string
	// seq is the highest sequence number of any replica.
	seq      uint64
	replicas map[string]*edgereelv1.ShardStatus
}

// groups returns the Raft groups in order. If the nodes disagree about the voters, the response
// with the highest Raft term wins, and the leader's response breaks a tie.
func (all statuses) groups() (groups []group) {
	byShard := map[uint32]group{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		replicas := slices.Clone(all[name].GetShards())
		if r := all[name].GetRegistry(); r != nil {
			replicas = append(replicas, &edgereelv1.ShardStatus{Shard: registryGroup, Leader: r.GetLeader(), Voters: r.GetVoters(), ShardSeq: r.GetRegistrySeq()})
		}
		for _, s := range replicas {
			g, known := byShard[s.GetShard()]
			if !known {
				g = group{shard: s.GetShard(), replicas: map[string]*edgereelv1.ShardStatus{}}
			}
			if len(g.voters) == 0 || s.GetTerm() > g.term || s.GetTerm() == g.term && s.GetLeader() == name {
				g.term, g.voters = s.GetTerm(), s.GetVoters()
			}
			g.seq, g.replicas[name] = max(g.seq, s.GetShardSeq()), s
			byShard[g.shard] = g
		}
	}
	for _, shard := range slices.Sorted(maps.Keys(byShard)) {
		groups = append(groups, byShard[shard])
	}
	return groups
}
