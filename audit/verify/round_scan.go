package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// scanForRound reads whole journals, each from the most advanced replica that responds. If
// onlyShard is 0, it reads all of them.
func scanForRound(ctx context.Context, cfg Config, want wallet.Ref, onlyShard uint32) (*extract, error) {
	replicas, err := meetAll(ctx, cfg)
	if err != nil {
		return nil, err
	}
	held := shardsOf(replicas)
	wanted := func(shard uint32) bool { return onlyShard == 0 || shard == onlyShard }
	for _, shard := range held {
		if !wanted(shard) {
			continue
		}
		at := slices.MaxFunc(replicas, func(a, b *replica) int {
			return cmp.Compare(a.heads[shard].GetShardSeq(), b.heads[shard].GetShardSeq())
		})
		x := &extract{want: want}
		err := readKept(ctx, at.node, at.heads[shard], func(entry *edgereelv1.JournalEntry) error {
			if len(entry.GetInput()) == 0 {
				return nil // withheld from an auditor of one operator
			}
			return x.next(entry)
		})
		if err != nil {
			return nil, fmt.Errorf("read the journal of shard %d at %s: %w", shard, at.node.Name(), err)
		}
		for _, lost := range at.heads[shard].GetWrittenOff() {
			if x.mayOverlap(lost) {
				return nil, fmt.Errorf("round %s cannot be exported: a part of it may be in sequences %d to %d of shard %d, which were written off",
					want, lost.GetFromSeq(), lost.GetToSeq(), shard)
			}
		}
		if pruned := at.heads[shard].GetPruned(); pruned != nil && x.mayOverlap(&edgereelv1.SequenceRange{FromSeq: 1, ToSeq: pruned.GetToSeq()}) {
			return nil, fmt.Errorf("round %s cannot be exported: it may begin in sequences 1 to %d of shard %d, which were pruned after the retention term", want, pruned.GetToSeq(), shard)
		}
		if len(x.round.Steps) > 0 {
			return x, nil
		}
	}
	for _, r := range replicas {
		for _, shard := range r.others {
			if wanted(shard) && !slices.Contains(held, shard) {
				return nil, fmt.Errorf("%w: no replica of shard %d responded", ErrShardUnread, shard)
			}
		}
	}
	return nil, fmt.Errorf("%w: %s is in no journal of %d nodes", ErrNoRound, want, len(replicas))
}

// readKept reads a whole journal, except for the ranges that were pruned or written off.
func readKept(ctx context.Context, node Node, head *edgereelv1.ShardHead, visit func(*edgereelv1.JournalEntry) error) error {
	next := head.GetPruned().GetToSeq() + 1
	for _, lost := range head.GetWrittenOff() {
		if next < lost.GetFromSeq() {
			if err := node.ReadJournal(ctx, head.GetShard(), next, lost.GetFromSeq()-1, visit); err != nil {
				return err
			}
		}
		next = lost.GetToSeq() + 1
	}
	if next > head.GetShardSeq() {
		return nil
	}
	return node.ReadJournal(ctx, head.GetShard(), next, head.GetShardSeq(), visit)
}

// meetAll asks all nodes concurrently for the latest position of each of their shards.
// It fails only if no node responds.
func meetAll(ctx context.Context, cfg Config) ([]*replica, error) {
	nodes, err := cfg.nodes()
	if err != nil {
		return nil, err
	}
	met, refused := make([]*replica, len(nodes)), make([]error, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() { met[i], refused[i] = meet(ctx, node) })
	}
	asking.Wait()
	var replicas []*replica
	for i, r := range met {
		if refused[i] == nil {
			replicas = append(replicas, r)
		}
	}
	if len(replicas) == 0 {
		return nil, fmt.Errorf("%w: %w", ErrNoNode, errors.Join(append(refused, errors.New("there is none to ask"))...))
	}
	return replicas, nil
}
