package experiment

import (
	"slices"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// Moves is the progress of a rebalance.
type Moves struct {
	Done    int `json:"done"`
	Planned int `json:"planned"`
	// Cluster is set after the last move. Its voters come from the shards' Raft
	// configurations, not from the plan.
	Cluster *Cluster `json:"cluster,omitempty"`
}

// grown returns the cluster at its largest, and when that was. The cluster is empty if it
// did not grow.
func (t *Timeline) grown() (c Cluster, atNS int64) {
	for _, e := range t.Events {
		if e.Fault == faultGrow && e.Moves != nil && e.Moves.Cluster != nil {
			return *e.Moves.Cluster, e.AtNS
		}
	}
	return Cluster{}, 0
}

// growth checks that every added voter got shards and gave them back, and that players used
// a shard on each of them.
func (m *method) growth(target scenario.Target, records []history.Record) {
	grown, grownAtNS := m.timeline.grown()
	played := map[uint32]bool{}
	for i := range records {
		if r := &records[i]; r.Mutating() && r.Effect == history.Applied && r.CallNS >= grownAtNS && r.CallNS < grownAtNS+int64(grownFor) {
			played[r.Shard] = true
		}
	}
	for _, spare := range target.Spares() {
		if !slices.ContainsFunc(grown.Shards, func(s Voters) bool { return played[s.Shard] && slices.Contains(s.Nodes, spare.Node) }) {
			m.doubt(Aborted, "no shard with active players moved to %s", spare.Node)
		}
		if slices.Contains(m.cluster.Nodes, spare.Node) || slices.ContainsFunc(m.cluster.Shards, func(s Voters) bool { return slices.Contains(s.Nodes, spare.Node) }) {
			m.doubt(Aborted, "%s is still a voter at the end", spare.Node)
		}
	}
	for _, shards := range [][]Voters{grown.Shards, m.cluster.Shards} {
		if len(shards) != target.Shards {
			m.doubt(Aborted, "%d of %d shards were seen after a rebalance", len(shards), target.Shards)
		}
		for _, s := range shards {
			regions := map[string]bool{}
			for _, node := range s.Nodes {
				regions[m.regions[node]] = true
			}
			if len(s.Nodes) != len(target.Regions) || len(regions) != len(target.Regions) {
				m.doubt(Aborted, "a rebalance left shard %d on %q instead of one voter per region", s.Shard, s.Nodes)
			}
		}
	}
}

// duringMoves checks that a move had finished before a fault, and that another was
// unfinished after it.
func (m *method) duringMoves(name string, made Event) {
	var seen []*Moves
	for _, e := range m.timeline.Events {
		if e.ID == made.ID && e.Moves != nil {
			seen = append(seen, e.Moves)
		}
	}
	if last := len(seen) - 1; last < 0 || seen[0].Done == 0 || seen[last].Done >= seen[last].Planned {
		m.doubt(Aborted, "%s did not fall between the first move and the last", name)
	}
}
