package analytics

import (
	"context"
	"errors"
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
)

const restoresInterval = time.Minute

// completeRestores reads the restores again that a sink has passed without their details. It runs
// beside the copy, because old records may be slow or unavailable.
func (s *Service) completeRestores(ctx context.Context, p Pipeline, sink Restating, shards []uint32) {
	for logged := map[uint32]bool{}; ctx.Err() == nil; wait.For(ctx, restoresInterval) {
		for _, shard := range shards {
			unread, err := sink.UnreadRestores(ctx, shard)
			for _, before := range unread {
				err = errors.Join(err, p.copyRestore(ctx, sink, before))
			}
			if err != nil && ctx.Err() == nil && !logged[shard] {
				s.log.WarnContext(ctx, "reports may lack the restatement of an earlier restore", "sink", p.Name, "shard", shard, "error", err)
			}
			logged[shard] = err != nil
		}
	}
}

// copyRestore writes the new_epoch event last, so that an interrupted copy is repeated.
func (p Pipeline) copyRestore(ctx context.Context, sink Restating, before *edgereelv1.Cursor) error {
	ctx, cancel := context.WithTimeout(ctx, sinkTimeout)
	defer cancel()
	var first *edgereelv1.FeedEvent
	for res, err := range p.Feed.Follow(ctx, &edgereelv1.FollowRequest{After: before, Operator: p.Operator}) {
		if err != nil {
			return err
		}
		if res.GetCursor().GetSeq() == before.GetSeq() {
			continue
		}
		if first == nil && len(res.GetEvents()) > 0 {
			first = res.GetEvents()[0]
		}
		if first.GetDetails()["lost_until_ms"] == "" {
			return fmt.Errorf("the feed has no lost interval after sequence %d; upgrade all voters, unless that record was written off", before.GetSeq())
		}
		part := &edgereelv1.FollowResponse{Cursor: res.GetCursor(), VoidedPayments: res.GetVoidedPayments()}
		// All records that a restore writes have the time of its first one.
		done := res.GetGap() == nil && res.GetWatermarkMs() != first.GetTimeMs() || res.GetCursor().GetSeq() >= res.GetHeadSeq()
		if done {
			part.Events = []*edgereelv1.FeedEvent{first}
		}
		if err := sink.WriteRestores(ctx, part); err != nil || done {
			return err
		}
	}
	return errors.New("the feed has ended")
}
