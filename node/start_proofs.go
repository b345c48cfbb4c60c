package node

import (
	"context"
	"encoding/binary"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/cluster/replica"
	"github.com/edgereel/edgereel/internal/proofs/tree"
	"github.com/edgereel/edgereel/node/internal/recovery/datadir"
	"github.com/edgereel/edgereel/node/internal/recovery/retention"
)

// rootsTimeout limits a call for another voter's roots.
const rootsTimeout = 5 * time.Second

// startTrees maintains the Merkle tree of each replica, and prunes the history that the tree covers.
func (n *Node) startTrees(pruner *retention.Service) {
	n.forEachReplica("Merkle trees", func(ctx context.Context, r *replica.Replica) {
		t := tree.New(tree.Config{
			Path: filepath.Join(n.cfg.Data, datadir.RootsDir, fmt.Sprint(r.Shard)), Journal: r.Journal, Confirm: r.Group.ConfirmHead,
			Peers: func(ctx context.Context, request []byte) []byte { return n.fetchRoots(ctx, r.Shard, request) },
			Log:   n.log.With("shard", r.Shard),
		})
		n.trees.Store(r, t)
		defer n.trees.Delete(r)
		var pruning sync.WaitGroup
		defer pruning.Wait()
		pruning.Go(func() { pruner.Keep(ctx, r.Shard, retention.Replica{Journal: r.Journal, View: r.Group.View, Roots: t}) })
		t.Run(ctx)
	})
}

// tree returns the Merkle tree of this node's replica of a shard, or nil.
func (n *Node) tree(shard uint32) *tree.Tree {
	found, _ := n.trees.Load(n.replicas.Get(shard))
	t, _ := found.(*tree.Tree)
	return t
}

func (n *Node) fetchRoots(ctx context.Context, shard uint32, request []byte) []byte {
	voters, _ := n.holders(shard)
	body := append(binary.BigEndian.AppendUint32(nil, shard), request...)
	for _, voter := range voters {
		limited, cancel := context.WithTimeout(ctx, rootsTimeout)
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
