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

// A damaged segment is asked for until a voter delivers it, at first soon and then
// about once a minute.
const (
	minRepairBackoff = time.Second
	maxRepairBackoff = time.Minute
	fetchTimeout     = 30 * time.Second
)

// SegmentRepairer fetches damaged segments of a journal from the other voters. Their copies are
// equal to the byte, so a digest names the right one.
type SegmentRepairer struct {
	source SegmentSource
	log    *slog.Logger
	count  func() // counts a damaged segment
	wake   chan struct{}
}

// NewSegmentRepairer returns a repairer for one journal. It calls count for each corrupt segment.
func NewSegmentRepairer(source SegmentSource, log *slog.Logger, count func()) *SegmentRepairer {
	return &SegmentRepairer{source: source, log: log, count: count, wake: make(chan struct{}, 1)}
}

// OnDamage wakes the mender; the journal calls it.
func (m *SegmentRepairer) OnDamage(storage.SegmentRef) {
	m.count()
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// Run verifies the journal once and mends whatever is found damaged, then or later.
func (m *SegmentRepairer) Run(ctx context.Context, r *replica.Replica) {
	verified := make(chan struct{})
	go func() {
		defer close(verified)
		_ = r.Journal.Verify(ctx, func(ctx context.Context) error { // what it finds is told by damaged
			wait.For(ctx, verifyPause)
			return ctx.Err()
		})
	}()
	defer func() { <-verified }()
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.wake:
		}
		for pause := minRepairBackoff; !m.repairAll(ctx, r); pause = min(2*pause, maxRepairBackoff) {
			if !wait.For(ctx, pause) {
				return
			}
		}
	}
}

// repairAll tries each damaged segment once and says whether none is left.
func (m *SegmentRepairer) repairAll(ctx context.Context, r *replica.Replica) bool {
	intact := true
	for _, ref := range r.Journal.Damaged() {
		if r.Journal.VerifySegment(ref) == nil {
			m.log.Info("journal segment can be read again", "shard", r.Shard, "first_seq", ref.First)
			continue
		}
		err := m.fetch(ctx, r, ref)
		switch {
		case err == nil:
			m.log.Info("damaged journal segment replaced by a peer's copy", "shard", r.Shard, "first_seq", ref.First)
		case errors.Is(err, storage.ErrClosed), errors.Is(err, storage.ErrFailed), ctx.Err() != nil:
			return false
		default:
			m.log.Error("damaged journal segment not replaced yet", "shard", r.Shard, "first_seq", ref.First, "error", err)
			intact = false
		}
	}
	return intact
}

// DescribeDamage says what of a journal cannot be read, "" for nothing.
func DescribeDamage(journal *storage.Journal) string {
	bad := journal.Damaged()
	if len(bad) == 0 {
		return ""
	}
	return fmt.Sprintf("%d segments of its journal cannot be read, the first from sequence %d on, and no voter has delivered a good copy yet: look at this node's disk, archive and log",
		len(bad), bad[0].First)
}

func (m *SegmentRepairer) fetch(ctx context.Context, r *replica.Replica, ref storage.SegmentRef) error {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	body, err := m.source.Segment(ctx, r.Shard, r.Group.Voters(), ref)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	if err := r.Journal.InstallSegment(ref, body); err != nil {
		return fmt.Errorf("mend journal: %w", err)
	}
	return nil
}
