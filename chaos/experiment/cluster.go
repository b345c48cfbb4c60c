package experiment

import (
	"context"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Cluster is what a run was made on: whose replicas a verdict needs.
type Cluster struct {
	// Own says that it was started for the run: nobody else used it.
	Own    bool     `json:"own"`
	Nodes  []string `json:"nodes"`
	Shards []Voters `json:"shards"`
}

// Voters are the nodes that keep a shard.
type Voters struct {
	Shard uint32   `json:"shard"`
	Nodes []string `json:"nodes"`
}

// describe asks the nodes who votes where, after the faults. Of several answers
// that of a leader in the latest term counts.
func (r *run) describe(ctx context.Context) *Cluster {
	c := &Cluster{Own: r.own, Nodes: r.names()}
	latest := map[uint32]*edgereelv1.ShardStatus{}
	for _, name := range c.Nodes {
		status, err := r.status(ctx, name)
		if err != nil {
			continue // the others tell as well
		}
		for _, s := range status.GetShards() {
			known := latest[s.GetShard()]
			if known == nil || s.GetTerm() > known.GetTerm() || s.GetTerm() == known.GetTerm() && s.GetLeader() == name {
				latest[s.GetShard()] = s
			}
		}
	}
	for shard, s := range latest {
		c.Shards = append(c.Shards, Voters{Shard: shard, Nodes: slices.Sorted(slices.Values(s.GetVoters()))})
	}
	slices.SortFunc(c.Shards, func(a, b Voters) int { return int(a.Shard) - int(b.Shard) })
	return c
}

// cluster is what the run was made on. Where its files do not say it, a cluster of
// the run's own follows from the scenario's target, and the nodes of one that was
// there from the copies; who voted there is not known.
func (e *evidence) cluster() *Cluster {
	if e.timeline.Cluster != nil {
		return e.timeline.Cluster
	}
	c := &Cluster{Own: !strings.HasPrefix(e.environment.Replay, "edgereel-chaos live ")}
	if !c.Own {
		for _, node := range e.copies {
			c.Nodes = append(c.Nodes, node.Name())
		}
		return c
	}
	for _, m := range e.scenario.Target.Members() {
		c.Nodes = append(c.Nodes, m.Node)
	}
	for shard := range e.scenario.Target.Shards {
		c.Shards = append(c.Shards, Voters{Shard: uint32(shard + 1), Nodes: e.scenario.Target.ShardVoters(shard + 1)})
	}
	return c
}
