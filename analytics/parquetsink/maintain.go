package parquetsink

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
)

const (
	maintenanceInterval = time.Minute
	// mergePause is the interval while a shard has files to merge.
	mergePause = 2 * time.Second
	// writeTimeout bounds the time from an instance's check that it may write a file to the end
	// of that write. Files are merged only settleTime after such checks have begun to fail, so
	// that a slow instance cannot bring back a file that has been merged.
	writeTimeout = 3 * time.Minute
	settleTime   = 5 * time.Minute
)

// upkeep is what a shard remembers about its past dates. Unlike the draft, it outlasts Cursor.
type upkeep struct {
	due time.Time
	// settling is the cursor that the shard's progress has had since settlingSince.
	settling      string
	settlingSince time.Time
	failure       string
}

// Condition implements analytics.Reporting.
func (s *Sink) Condition(shard uint32) analytics.Condition {
	return analytics.Condition{Failure: s.shards[shard].failure}
}

// maintain finishes past dates once the shard has caught up. A failure is reported by Condition,
// so that it does not delay new events.
func (s *Sink) maintain(ctx context.Context, st *shardState, batch analytics.Batch) error {
	if batch.GetCursor().GetSeq() < st.firstHeadSeq || batch.GetWatermarkMs() == 0 || time.Now().Before(st.due) {
		return nil
	}
	if err := s.checkBookmark(ctx, st); err != nil {
		return err
	}
	st.due, st.failure = time.Now().Add(maintenanceInterval), ""
	if err := s.finishDates(ctx, st, batch); err != nil && !errors.Is(err, analytics.ErrCursorMoved) {
		st.failure = fmt.Sprintf("past dates are not compacted or marked complete: %v", err)
	}
	return nil
}

func (s *Sink) finishDates(ctx context.Context, st *shardState, batch analytics.Batch) error {
	stored, err := api.ParseCursor(st.bookmark)
	epochs := batch.GetCursor().GetEpochs()
	if err != nil || len(epochs) == 0 || stored.GetSeq() > 0 && !covers(batch.GetCursor(), stored.GetSeq(), stored.GetEpochs()) {
		return err // after a rewind, the bookmark is void until the new epoch begins
	}
	// This host's clock keeps a cluster whose clock is ahead from completing a date early.
	before, cluster := dateOf(min(batch.GetWatermarkMs(), time.Now().UnixMilli())), epochs[len(epochs)-1].GetCluster()
	if st.draft != nil {
		before = min(before, dateOf(st.draft.first.TimeMS))
	}
	p, err := s.loadProgress(ctx, st.id)
	if err != nil {
		return err
	}
	if before > p.CompleteBefore || cluster != p.Cluster || len(s.shards) != p.Shards {
		if st.draft == nil { // the bookmark of an idle shard must not fall behind the pruned records
			stored = batch.GetCursor()
			if err := s.writeBookmark(ctx, st, api.FormatCursor(stored)); err != nil {
				return err
			}
		}
		if !covers(p.cursor(), stored.GetSeq(), stored.GetEpochs()) {
			p.Cursor = st.bookmark
		}
		p.CompleteBefore, p.Cluster, p.Shards = max(before, p.CompleteBefore), cluster, len(s.shards)
		if err := s.saveProgress(ctx, st.id, &p); err != nil {
			return err
		}
	}
	if err := s.compact(ctx, st, p); err != nil {
		return err
	}
	return s.markDates(ctx)
}

// compact makes at most one merge, so that the shard's new events wait for seconds at most.
func (s *Sink) compact(ctx context.Context, st *shardState, p progress) error {
	if st.settling != p.Cursor || st.settlingSince.IsZero() {
		st.settling, st.settlingSince = p.Cursor, time.Now()
	}
	if p.Merge == nil && (!s.compacts || p.MergedBefore >= p.CompleteBefore || time.Since(st.settlingSince) < settleTime) {
		return nil
	}
	var err error
	select {
	case s.merging <- struct{}{}:
		if p.Merge == nil {
			err = s.planMerge(ctx, st.id, &p)
		}
		if err == nil && p.Merge != nil {
			err = s.finishMerge(ctx, st.id, p.Merge)
		}
		<-s.merging
	default:
	}
	if err == nil {
		st.due = time.Now().Add(mergePause)
	}
	return err
}
