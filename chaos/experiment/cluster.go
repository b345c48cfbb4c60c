package experiment

import (
	"context"
	"slices"
	"strings"
)

// Cluster describes the cluster of a run, so that the verdict knows which replicas to
// expect.
type Cluster struct {
	// Own is true if the cluster was started for the run and had no other users.
	Own    bool     `json:"own"`
	Nodes  []string `json:"nodes"`
	Shards []Voters `json:"shards"`
}

// Voters lists the nodes that replicate a shard.
type Voters struct {
	Shard uint32   `json:"shard"`
	Nodes []string `json:"nodes"`
}

// describe asks every node for each shard's voters. It is called after all faults have
// ended.
func (r *run) describe(ctx context.Context) *Cluster {
	c := &Cluster{Own: r.own, Nodes: r.names()}
	for _, g := range r.statuses(ctx, c.Nodes).groups() {
		if g.shard != registryGroup {
			c.Shards = append(c.Shards, Voters{Shard: g.shard, Nodes: slices.Sorted(slices.Values(g.voters))})
		}
	}
	return c
}

// cluster returns the run's nodes and voters from the timeline.
//
// Timelines written by older builds lack this information, so it has to be
// reconstructed. If the runner started the cluster, it comes from the scenario's
// target section. Otherwise the node names come from the saved ledger copies, and the
// voters stay unknown.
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
