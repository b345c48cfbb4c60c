package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/history/retention"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/storage/journal"
)

const (
	// rootsTimeout limits a call for another voter's roots.
	rootsTimeout = 5 * time.Second
	replayPoll   = 50 * time.Millisecond
)

// startTrees maintains the Merkle tree of each replica, and prunes the history that the tree covers.
func (n *Node) startTrees(pruner *retention.Service) {
	n.forEachReplica("Merkle trees", func(ctx context.Context, r *replica.Replica) {
		t := tree.New(tree.Config{
			Path: filepath.Join(n.cfg.Data, datadir.RootsDir, fmt.Sprint(r.Shard)), Journal: r.Journal, Confirm: confirmAfterReplay(r.Group),
			Peers:  func(ctx context.Context, request []byte) []byte { return n.fetchRoots(ctx, r.Shard, request) },
			Gaps:   func() []tree.Gap { return n.gaps(r.Shard) },
			AddGap: func(ctx context.Context, gap tree.Gap) error { return n.addGap(ctx, r.Shard, gap) },
			Report: func(failing bool) { n.tel.Metrics.TreeFailing(r.Shard, failing) },
			Log:    n.log.With("shard", r.Shard),
		})
		n.trees.Store(r, t)
		defer n.trees.Delete(r)
		var pruning sync.WaitGroup
		defer pruning.Wait()
		pruning.Go(func() { pruner.Keep(ctx, r.Shard, retention.Replica{Journal: r.Journal, View: r.Group.View, Roots: t}) })
		t.Run(ctx)
	})
}

// confirmAfterReplay confirms no head until the replica has applied the log that it has now. After
// a restart, it could otherwise sign fewer records than before, which looks like rewritten history.
func confirmAfterReplay(g *consensus.Group) func(context.Context) (uint64, error) {
	storedIndex := g.Status().LastIndex
	return func(ctx context.Context) (uint64, error) {
		for s := g.Status(); s.AppliedIndex < min(storedIndex, s.LastIndex); s = g.Status() {
			if !wait.For(ctx, replayPoll) {
				return 0, errors.New("the replica has not replayed its log yet")
			}
		}
		return g.ConfirmHead(ctx)
	}
}

// tree returns the Merkle tree of this node's replica of a shard, or nil.
func (n *Node) tree(shard uint32) *tree.Tree {
	found, _ := n.trees.Load(n.replicas.Get(shard))
	t, _ := found.(*tree.Tree)
	return t
}

func (n *Node) rootsSeq(shard uint32) (uint64, error) {
	t := n.tree(shard)
	if t == nil {
		return 0, fmt.Errorf("no Merkle tree of shard %d", shard)
	}
	return t.StoredSeq()
}

func (n *Node) gaps(shard uint32) (found []tree.Gap) {
	for _, p := range n.keys.View().Record().Placeholders {
		if p.Shard == shard {
			gap := tree.Gap{Range: journal.Range{First: p.FromSeq, Last: p.ToSeq}}
			copy(gap.Chain[:], p.Chain)
			found = append(found, gap)
		}
	}
	return found
}

func (n *Node) addGap(ctx context.Context, shard uint32, gap tree.Gap) error {
	if err := n.history.ConfirmRootless(ctx, shard, gap.Range); err != nil {
		return err
	}
	return n.trust.PublishPlaceholder(ctx, keystore.Placeholder{Shard: shard, FromSeq: gap.First, ToSeq: gap.Last, Chain: gap.Chain[:]})
}

func (n *Node) fetchRoots(ctx context.Context, shard uint32, request []byte) []byte {
	voters, _ := n.holders(shard)
	body := append(binary.BigEndian.AppendUint32(nil, shard), request...)
	for _, voter := range voters {
		limited, cancel := stall.WithTimeout(ctx, rootsTimeout)
		page, err := n.rpc.Call(limited, voter, tree.Method, body)
		cancel()
		if err == nil && len(page) > 0 {
			return page
		}
	}
	return nil
}

func (n *Node) serveRoots(c meshCall) ([]byte, error) {
	r, request, err := n.replicas.Route(c.body)
	if err != nil {
		return nil, err
	}
	if t := n.tree(r.Shard); t != nil {
		return t.Serve(request)
	}
	return nil, nil
}
