package repair

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/edgereel/edgereel/internal/replica"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage"
)

// verifyPause is the pause between two segments during background verification.
const verifyPause = 50 * time.Millisecond

// SegmentSource downloads a sealed journal segment from one of the voters.
type SegmentSource interface {
	Segment(ctx context.Context, shard uint32, voters []string, ref storage.SegmentRef) (io.ReadCloser, error)
}

// A failed download is retried with exponential backoff until it succeeds.
const (
	minRepairBackoff = time.Second
	maxRepairBackoff = time.Minute
	fetchTimeout     = 30 * time.Second
)

// SegmentRepairer replaces corrupt journal segments with copies from other voters.
// Segments are byte-identical on all replicas, so a download is verified by its
// digest.
type SegmentRepairer struct {
	source SegmentSource
	log    *slog.Logger
	count  func() // increments the metric of corrupt segments
	wake   chan struct{}
}

// NewSegmentRepairer returns a repairer for one journal. It calls count for each corrupt segment.
func NewSegmentRepairer(source SegmentSource, log *slog.Logger, count func()) *SegmentRepairer {
	return &SegmentRepairer{source: source, log: log, count: count, wake: make(chan struct{}, 1)}
}

// OnDamage wakes Run. The journal calls it when it finds a corrupt segment.
func (s *SegmentRepairer) OnDamage(storage.SegmentRef) {
	s.count()
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Run verifies the whole journal once. Until ctx is done, it repairs every segment
// that this check or a later read finds corrupt.
func (s *SegmentRepairer) Run(ctx context.Context, r *replica.Replica) {
	verified := make(chan struct{})
	go func() {
		defer close(verified)
		_ = r.Journal.Verify(ctx, func(ctx context.Context) error { // corruption is reported through OnDamage
			wait.For(ctx, verifyPause)
			return ctx.Err()
		})
	}()
	defer func() { <-verified }()
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
		}
		for pause := minRepairBackoff; !s.repairAll(ctx, r); pause = min(2*pause, maxRepairBackoff) {
			if !wait.For(ctx, pause) {
				return
			}
		}
	}
}

// repairAll tries once to repair each corrupt segment, and reports whether all are
// intact now.
func (s *SegmentRepairer) repairAll(ctx context.Context, r *replica.Replica) bool {
	intact := true
	for _, ref := range r.Journal.Damaged() {
		if r.Journal.VerifySegment(ref) == nil {
			s.log.Info("journal segment can be read again", "shard", r.Shard, "first_seq", ref.First)
			continue
		}
		err := s.fetch(ctx, r, ref)
		switch {
		case err == nil:
			s.log.Info("corrupt journal segment replaced by a peer's copy", "shard", r.Shard, "first_seq", ref.First)
		case errors.Is(err, storage.ErrClosed), errors.Is(err, storage.ErrFailed), ctx.Err() != nil:
			return false
		default:
			s.log.Error("could not replace a corrupt journal segment; will retry", "shard", r.Shard, "first_seq", ref.First, "error", err)
			intact = false
		}
	}
	return intact
}

// DescribeDamage describes a journal's unreadable segments for the cluster status. It
// returns "" if there are none.
func DescribeDamage(journal *storage.Journal) string {
	bad := journal.Damaged()
	if len(bad) == 0 {
		return ""
	}
	return fmt.Sprintf("%d segments of its journal cannot be read, the first from sequence %d on, and no voter has delivered an intact copy yet: check this node's disk, archive and log",
		len(bad), bad[0].First)
}

func (s *SegmentRepairer) fetch(ctx context.Context, r *replica.Replica, ref storage.SegmentRef) error {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	body, err := s.source.Segment(ctx, r.Shard, r.Group.Voters(), ref)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	if err := r.Journal.InstallSegment(ref, body); err != nil {
		return fmt.Errorf("repair journal: %w", err)
	}
	return nil
}
