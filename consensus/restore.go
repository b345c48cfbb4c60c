package consensus

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// segmentTimeout bounds one attempt to fetch a segment.
	segmentTimeout = 30 * time.Second
	// completeTries limits the attempts to add a snapshot's missing records to the
	// journal. Several may be needed if the segment archive is only intermittently
	// available.
	completeTries = 5
)

// Restore replaces the state with a snapshot. A snapshot references journal segments
// that this node may lack. If the snapshot came from the leader, Restore fetches them
// before it returns, retrying as needed. If it was found on disk at startup,
// completeBoot fetches them in the background before the first entry is applied.
func (m *machine) Restore(rc io.ReadCloser) error {
	img, shard, err := m.read(rc)
	m.mu.Lock()
	booting := m.booting
	if booting && err == nil {
		m.shard, m.boot = shard, &img
		m.hashes.begin(shard)
	}
	m.mu.Unlock()
	if booting {
		// An error makes raft try the snapshot before this one.
		return err
	}
	if err == nil {
		err = m.awaitBoot()
	}
	if err == nil {
		err = m.completeJournal(img, shard.Head().Seq)
	}
	switch {
	case err == nil:
	case m.stop.Err() != nil:
		return err
	default:
		// Stop, because the leader would resend the same snapshot forever.
		return m.die(err)
	}
	m.mu.Lock()
	m.shard, m.position = shard, strictraft.Position{}
	m.hashes.begin(shard)
	m.mu.Unlock()
	if m.guard != nil {
		m.guard.ConfiguredBySnapshot(m.cfg.Snapshots)
	}
	return nil
}

// read decodes a snapshot, checks that it belongs to this shard, and records its size.
func (m *machine) read(rc io.ReadCloser) (image, *wallet.Shard, error) {
	defer rc.Close()
	var shard *wallet.Shard
	in := &io.LimitedReader{R: rc, N: math.MaxInt64} // used only to count the bytes read
	img, err := readImage(in, func(r io.Reader) (err error) {
		shard, err = wallet.RestoreFrom(r)
		return err //nolint:wrapcheck // wrapped below
	})
	if err == nil {
		err = m.ours(shard.Head())
	}
	if err != nil {
		return image{}, nil, fmt.Errorf("restore shard %d: %w", m.cfg.Shard, err)
	}
	m.imageBytes.Store(uint64(math.MaxInt64 - in.N))
	return img, shard, nil
}

// ours returns an error if a state belongs to another cluster or shard. It accepts the
// cluster in Config.RecoveredFrom.
func (m *machine) ours(h wallet.Head) error {
	if h.Epoch != 0 && (h.Cluster != m.cfg.Cluster || h.Shard != m.cfg.Shard) && !m.recovered(h) {
		return fmt.Errorf("the state belongs to shard %d of cluster %s", h.Shard, h.Cluster)
	}
	return nil
}

// completeBoot fetches any missing journal records that the startup snapshot
// references, and then allows entries to be applied.
func (m *machine) completeBoot() {
	m.mu.Lock()
	boot, seq := m.boot, m.shard.Head().Seq
	m.booting, m.boot = false, nil
	m.mu.Unlock()
	if boot != nil {
		if err := m.completeJournal(*boot, seq); err != nil {
			if m.stop.Err() == nil {
				_ = m.die(err)
			}
			return
		}
	}
	close(m.complete)
}

// completeJournal ensures that the journal contains all the records that a snapshot
// references. A journal that already extends further keeps its extra records. They
// come from committed entries, and log replay verifies them.
func (m *machine) completeJournal(img image, seq uint64) error {
	if m.covered(img, seq) {
		return nil
	}
	for try := 1; ; try++ {
		missing, err := m.cfg.Journal.Missing(img.segments)
		if err != nil {
			return fmt.Errorf("complete journal of shard %d: %w", m.cfg.Shard, err)
		}
		for _, ref := range missing {
			if err := m.fetchSegment(ref); err != nil {
				return err
			}
		}
		err = m.cfg.Journal.ResetTo(img.segments, img.tail)
		if errors.Is(err, storage.ErrNotFound) && try < completeTries {
			continue // the archive that held some segments has become unavailable
		}
		if err != nil {
			return fmt.Errorf("complete journal of shard %d: %w", m.cfg.Shard, err)
		}
		return nil
	}
}

// covered reports whether the local journal, up to seq, is identical to the journal
// that the snapshot references. Records after seq are ignored.
func (m *machine) covered(img image, seq uint64) bool {
	if last, _ := m.cfg.Journal.Last(); last < seq {
		return false
	}
	if seq == 0 {
		return len(img.segments) == 0 && len(img.tail) == 0
	}
	segments, tail, err := m.cfg.Journal.At(seq)
	return err == nil && slices.Equal(segments, img.segments) && bytes.Equal(tail, img.tail)
}

// fetchSegment retries until a voter delivers the segment or the node stops. Each
// attempt starts with a different voter, in case the previous one's copy is corrupt.
func (m *machine) fetchSegment(ref storage.SegmentRef) error {
	pause := 50 * time.Millisecond
	for try := 0; ; try++ {
		err := m.fetchOnce(ref, rotated(m.voters(), try))
		var diverged *storage.DivergenceError
		switch {
		case err == nil:
			return nil
		case errors.As(err, &diverged), errors.Is(err, storage.ErrFailed), errors.Is(err, storage.ErrClosed):
			return err
		}
		m.cfg.Logger.Warn("journal segment not fetched yet", "shard", m.cfg.Shard, "first_seq", ref.First, "error", err)
		if !wait.For(m.stop, pause) {
			return errors.Join(m.stop.Err(), err)
		}
		pause = min(2*pause, 2*time.Second)
	}
}

// rotated returns list rotated left by the given number of positions.
func rotated(list []string, by int) []string {
	if len(list) == 0 {
		return list
	}
	by %= len(list)
	return slices.Concat(list[by:], list[:by])
}

func (m *machine) fetchOnce(ref storage.SegmentRef, voters []string) error {
	ctx, cancel := context.WithTimeout(m.stop, segmentTimeout)
	defer cancel()
	rc, err := m.cfg.Peers.Segment(ctx, m.cfg.Shard, voters, ref)
	if err != nil {
		return fmt.Errorf("fetch segment from %d: %w", ref.First, err)
	}
	defer rc.Close()
	if err := m.cfg.Journal.InstallSegment(ref, rc); err != nil {
		return fmt.Errorf("install segment from %d: %w", ref.First, err)
	}
	return nil
}
