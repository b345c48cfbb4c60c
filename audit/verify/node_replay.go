package verify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/check"
)

// maxContextRecords is the API's limit on ReplayRequest.context_seqs.
const maxContextRecords = 8192

// rangeReplayer is a Node that can replay a range without reading all that precedes it.
type rangeReplayer interface {
	ReplayRange(ctx context.Context, shard uint32, fromSeq, toSeq uint64, contextSeqs []uint64) (*edgereelv1.ReplayResponse, error)
}

// nodeReplay has a node replay game steps, because only nodes can decrypt the seeds of open
// sessions. It asks in batches, which bound the node's time and memory for each call.
type nodeReplay struct {
	shard uint32
	node  Node
	// ranged is nil if the node cannot replay a range alone, as is true of a copy. All steps then
	// form one batch.
	ranged rangeReplayer
	fault  func(kind string, seq uint64, detail string)

	pending  []*replayBatch
	replayed int
	offline  bool // the node is a copy, which cannot replay
}

// replayBatch is a range of game steps and the earlier records that they depend on.
type replayBatch struct {
	Range
	steps   int
	context map[uint64]bool
}

// add queues a step of the given session.
func (n *nodeReplay) add(seq uint64, s *session) {
	if len(n.pending) == 0 || len(n.pending[len(n.pending)-1].context) >= maxContextRecords/2 {
		n.pending = append(n.pending, &replayBatch{Range: Range{FromSeq: seq}, context: map[uint64]bool{}})
	}
	batch := n.pending[len(n.pending)-1]
	batch.ToSeq = seq
	batch.steps++
	if n.ranged == nil {
		return
	}
	if s.OpenedSeq < batch.FromSeq {
		batch.context[s.OpenedSeq] = true
	}
	for _, earlier := range s.RoundSeqs {
		if earlier >= batch.FromSeq {
			break
		}
		batch.context[earlier] = true
	}
}

// flush replays the queued steps, unless the node should be asked only once.
func (n *nodeReplay) flush(ctx context.Context) error {
	if n.ranged == nil {
		return nil
	}
	return n.finish(ctx)
}

// finish replays the queued steps. After an error, the remaining ones stay queued.
func (n *nodeReplay) finish(ctx context.Context) error {
	for ; len(n.pending) > 0; n.pending = n.pending[1:] {
		batch := n.pending[0]
		res, err := n.call(ctx, batch)
		if n.offline = errors.Is(err, ErrNoReplay); n.offline {
			continue
		}
		if err != nil {
			return fmt.Errorf("replay sequences %d to %d: %w", batch.FromSeq, batch.ToSeq, err)
		}
		replayed := int(res.GetReplayed())
		if replayed < batch.steps {
			n.fault(check.Untold, batch.ToSeq, fmt.Sprintf("node %s replayed %d of the journal's %d game steps since sequence %d", n.node.Name(), replayed, batch.steps, batch.FromSeq))
		}
		n.replayed += min(replayed, batch.steps)
		for _, m := range res.GetMismatches() {
			n.fault(check.ReplayMismatch, m.GetShardSeq(), fmt.Sprintf("node %s: %s", n.node.Name(), m.GetDetail()))
		}
	}
	return nil
}

func (n *nodeReplay) call(ctx context.Context, batch *replayBatch) (*edgereelv1.ReplayResponse, error) {
	// Only a round of thousands of steps can exceed the limit.
	if n.ranged == nil || len(batch.context) > maxContextRecords {
		return n.node.Replay(ctx, n.shard, batch.FromSeq, batch.ToSeq)
	}
	return n.ranged.ReplayRange(ctx, n.shard, batch.FromSeq, batch.ToSeq, slices.Sorted(maps.Keys(batch.context)))
}
