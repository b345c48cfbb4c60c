package experiment

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// ledgerTail shows a node's journals as if the history before the run had been pruned. A real
// cluster's whole ledger is too large to copy. The replicas' chain hashes and sums still cover it.
type ledgerTail struct {
	*client.NodeCaller
	firstSeq map[uint32]uint64
}

// GetShards implements verify.Node.
func (l ledgerTail) GetShards(ctx context.Context) (*edgereelv1.GetShardsResponse, error) {
	heads, err := l.NodeCaller.GetShards(ctx)
	if err != nil {
		return nil, err
	}
	for _, head := range heads.GetShards() {
		first := l.firstSeq[head.GetShard()]
		if first <= max(head.GetFirstSeq(), head.GetPruned().GetToSeq()+1) || first > head.GetShardSeq() {
			continue
		}
		hash, err := l.HashAt(ctx, head.GetShard(), first-1)
		if err != nil {
			return nil, err
		}
		head.FirstSeq, head.Pruned = first, &edgereelv1.PrunedHistory{ToSeq: first - 1, Hash: hash}
	}
	return heads, nil
}
