package node

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/node/history"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage/journal"
)

func (n *Node) startHistory() {
	n.history = &history.Service{
		Node: n.cfg.Node, Mesh: n.rpc, Record: n.trust.RecordWriteOff, WriteOffs: n.writeOffs,
		Boundary: n.boundary, Roots: n.rootsCovered, RootsSeq: n.rootsSeq,
		Report: n.tel.Metrics.History, KeyFiles: n.listKeyFiles,
		LacksKeys: func(shard uint32) bool { return n.lacksKeys(n.replicas.Get(shard)) }, Log: n.log,
		Journal: func(shard uint32) *journal.Journal {
			if r := n.replicas.Get(shard); r != nil {
				return r.Journal
			}
			return nil
		},
		Up: func(node string) bool { // includes a node that is drained before its removal
			m, known := n.gossip.Member(node)
			return known && (m.State == membership.StateAlive || m.State == membership.StateSuspect)
		},
		Voters: func(shard uint32) []string {
			if r := n.replicas.Get(shard); r != nil && len(r.Group.Voters()) > 0 {
				return r.Group.Voters()
			}
			for _, s := range n.placement.Now().Shards {
				if s.ID == shard {
					return n.roster.VotersOf(s.ID, s.Voters)
				}
			}
			return nil
		},
	}
	n.cluster.History = n.history
	n.forEachReplica("history", func(ctx context.Context, r *replica.Replica) { n.history.Run(ctx, r.Shard, r.Journal) })
}

// allowHistory lets a shard copy its history from the restored backup only if as much for every
// replica would fit twice. Otherwise old records could take the space that play needs.
func (n *Node) allowHistory(sizeBytes int64) error {
	if wantBytes := 2 * sizeBytes * int64(len(n.replicas.All())); !n.disk.HasSpace(wantBytes) {
		return fmt.Errorf("copying them needs about %d MiB more than the disk's reserve: set storage.archive, or enlarge the disk", wantBytes>>20)
	}
	return nil
}

func (n *Node) writeOffs(shard uint32) []journal.WriteOff {
	return n.keys.View().Record().WriteOffsOf(shard)
}
