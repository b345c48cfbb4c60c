package node

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"

	"github.com/edgereel/edgereel/internal/cluster/keyfiles"
	"github.com/edgereel/edgereel/internal/cluster/replica"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

// keyFileKeys is the number of expired idempotency keys in a key file, which then has 256 KiB.
const keyFileKeys = 16384

// newKeyKeeper returns the keeper of a replica's expired idempotency keys.
func (n *Node) newKeyKeeper(r *replica.Replica) *keyfiles.Keeper {
	return keyfiles.NewKeeper(keyfiles.Config{
		Node: n.cfg.Node, Dir: keyfiles.DirOf(n.cfg.Data, r.Shard), Group: r.Group, Log: n.log.With("shard", r.Shard),
		FileKeys: min(cmp.Or(n.opts.SegmentRecords, keyFileKeys), wallet.MaxKeyFileKeys), // tests shrink both kinds of files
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

func (n *Node) listKeyFiles(shard uint32) (count uint64, missing storage.Ranges) {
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
