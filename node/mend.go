package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage"
)

// A journal is opened after a look at its newest segments; the others are verified
// beside the node's work, one at a time with a pause between them.
const (
	verifiedSegments = 2
	verifyPause      = 50 * time.Millisecond
)

// A damaged segment is asked for until a voter delivers it, at first soon and then
// about once a minute.
const (
	firstMendPause   = time.Second
	longestMendPause = time.Minute
	mendTimeout      = 30 * time.Second
)

// mender fetches damaged segments of a journal from the other voters. Their copies are
// equal to the byte, so a digest names the right one.
type mender struct {
	peers *peers
	log   *slog.Logger
	tell  func() // counts a damaged segment
	news  chan struct{}
}

func newMender(peers *peers, log *slog.Logger, tell func()) *mender {
	return &mender{peers: peers, log: log, tell: tell, news: make(chan struct{}, 1)}
}

// damaged wakes the mender; the journal calls it.
func (m *mender) damaged(storage.SegmentRef) {
	m.tell()
	select {
	case m.news <- struct{}{}:
	default:
	}
}

// run verifies the journal once and mends whatever is found damaged, then or later.
func (m *mender) run(ctx context.Context, r *replica) {
	verified := make(chan struct{})
	go func() {
		defer close(verified)
		_ = r.journal.Verify(ctx, func(ctx context.Context) error { // what it finds is told by damaged
			wait.For(ctx, verifyPause)
			return ctx.Err()
		})
	}()
	defer func() { <-verified }()
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.news:
		}
		for pause := firstMendPause; !m.mendAll(ctx, r); pause = min(2*pause, longestMendPause) {
			if !wait.For(ctx, pause) {
				return
			}
		}
	}
}

// mendAll tries each damaged segment once and says whether none is left.
func (m *mender) mendAll(ctx context.Context, r *replica) bool {
	whole := true
	for _, ref := range r.journal.Damaged() {
		if r.journal.VerifySegment(ref) == nil {
			m.log.Info("journal segment can be read again", "shard", r.shard.ID, "first_seq", ref.First)
			continue
		}
		err := m.fetch(ctx, r, ref)
		switch {
		case err == nil:
			m.log.Info("damaged journal segment replaced by a peer's copy", "shard", r.shard.ID, "first_seq", ref.First)
		case errors.Is(err, storage.ErrClosed), errors.Is(err, storage.ErrFailed), ctx.Err() != nil:
			return false
		default:
			m.log.Error("damaged journal segment not replaced yet", "shard", r.shard.ID, "first_seq", ref.First, "error", err)
			whole = false
		}
	}
	return whole
}

// unread says what of a journal cannot be read, "" for nothing.
func unread(journal *storage.Journal) string {
	bad := journal.Damaged()
	if len(bad) == 0 {
		return ""
	}
	return fmt.Sprintf("%d segments of its journal cannot be read, the first from sequence %d on, and no voter has delivered a good copy yet: look at this node's disk, archive and log",
		len(bad), bad[0].First)
}

func (m *mender) fetch(ctx context.Context, r *replica, ref storage.SegmentRef) error {
	ctx, cancel := context.WithTimeout(ctx, mendTimeout)
	defer cancel()
	body, err := m.peers.Segment(ctx, r.shard.ID, r.group.Voters(), ref)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	if err := r.journal.InstallSegment(ref, body); err != nil {
		return fmt.Errorf("mend journal: %w", err)
	}
	return nil
}
