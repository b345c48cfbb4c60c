package node

import (
	"context"
	"errors"

	"github.com/edgereel/edgereel/node/history"
	"github.com/edgereel/edgereel/node/history/retention"
	"github.com/edgereel/edgereel/storage/journal"
)

type (
	lostHistory   = history.Service
	prunedHistory = retention.Service
)

// historyService joins the two parts of HistoryService.
type historyService struct {
	*lostHistory
	*prunedHistory
}

func (n *Node) startRetention() *retention.Service {
	s := retention.New(retention.Config{
		Node: n.cfg.Node, Record: n.trust, Mesh: n.rpc, Leads: n.registry.Leads, Sidelined: n.fence.IsSidelined, ByToken: n.approvals().ByToken,
		Shards: n.shardIDs, ShardOf: n.shardOf, Voters: n.history.Voters, Up: n.history.Up, Backup: n.backupWriter, Now: n.clock.Now, Log: n.log,
		Report: n.tel.Metrics.PruningFailing,
	})
	n.retention.Store(s)
	n.runUntilClose("retention", s.Run)
	return s
}

func (n *Node) serveRetention(c meshCall) ([]byte, error) {
	if s := n.retention.Load(); s != nil {
		return s.Serve(c.ctx, c.body)
	}
	return nil, errors.New("the node is starting")
}

func (n *Node) boundary(shard uint32) journal.Boundary {
	return n.keys.View().Record().Retention.BoundaryOf(shard)
}

// rootsCovered returns the sequence up to which this node has the Merkle roots of a shard.
func (n *Node) rootsCovered(shard uint32) uint64 {
	if t := n.tree(shard); t != nil {
		return t.Covered()
	}
	return 0
}

// roots returns stored Merkle roots of a shard, for its backup.
func (n *Node) roots(ctx context.Context, shard uint32, firstSeq, lastSeq uint64) ([]byte, error) {
	t := n.tree(shard)
	if t == nil {
		return nil, errors.New("the node has not started its Merkle tree yet")
	}
	if err := t.Cover(ctx, lastSeq); err != nil {
		return nil, err
	}
	return t.Entries(firstSeq, lastSeq)
}
