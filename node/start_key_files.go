package node

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"

	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// newKeyKeeper returns the keeper of a replica's files of idempotency keys.
func (n *Node) newKeyKeeper(r *replica.Replica) *keyfiles.Keeper {
	return keyfiles.NewKeeper(keyfiles.Config{
		Node: n.cfg.Node, Dir: keyfiles.DirOf(n.cfg.Data, r.Shard), Group: r.Group, Journal: r.Journal, Log: n.log.With("shard", r.Shard),
		FileKeys: min(cmp.Or(n.opts.KeyFileKeys, keyfiles.DefaultFileKeys(n.ctx)), wallet.MaxKeyFileKeys),
		Up: func(node string) bool {
			m, known := n.gossip.Member(node)
			return known && m.State == membership.StateAlive
		},
		// Payments depend on these files, so small ones may use all space but the reserve.
		HasSpace: func(bytes int64) bool {
			return bytes < blobs.LargeBytes && n.disk.AllowsPack() || n.disk.HasSpace(bytes)
		},
		Paused: func() bool { return n.fence.ReplacedBy() != "" || n.fence.Refusal(r.Shard) != nil },
		Report: func(s keyfiles.Status) { n.tel.Metrics.IdempotencyKeys(r.Shard, s.InMemory, s.InFiles, s.Unchecked) },
		Call: func(ctx context.Context, node string, request []byte) ([]byte, error) {
			return n.rpc.Call(ctx, node, keyfiles.Method, append(binary.BigEndian.AppendUint32(nil, r.Shard), request...))
		},
	})
}

// keyKeeper returns the keeper of a replica, or nil if the replica is not open.
func (n *Node) keyKeeper(r *replica.Replica) *keyfiles.Keeper {
	found, _ := n.keyKeepers.Load(r)
	keeper, _ := found.(*keyfiles.Keeper)
	return keeper
}

// FindKeys completes a check from the key files of this node's replica of a shard. Like
// [Node.Group], it is meant for benchmarks.
func (n *Node) FindKeys(shard uint32, files []wallet.KeyFile, check *wallet.KeyCheck) error {
	keeper := n.keyKeeper(n.replicas.Get(shard))
	if keeper == nil {
		return fmt.Errorf("the replica of shard %d is not open", shard)
	}
	return keeper.Find(files, check)
}

// lacksKeys reports whether payments would have to wait for key files if a replica led its shard.
func (n *Node) lacksKeys(r *replica.Replica) bool {
	keeper := n.keyKeeper(r)
	return keeper != nil && !keeper.Ready()
}

func (n *Node) listKeyFiles(shard uint32) (count uint64, missing journal.Ranges) {
	if keeper := n.keyKeeper(n.replicas.Get(shard)); keeper != nil {
		return keeper.List()
	}
	return 0, nil
}

func (n *Node) serveKeyFile(c meshCall) ([]byte, error) {
	r, request, err := n.replicas.Route(c.body)
	if err != nil {
		return nil, err
	}
	keeper := n.keyKeeper(r)
	if keeper == nil {
		return nil, fmt.Errorf("the replica of shard %d is closing", r.Shard)
	}
	return keeper.Serve(request)
}
