package consensus

import (
	"fmt"
	"io"
	"math"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/wallet"
)

// Restore replaces the state with a snapshot. It needs no peer and no archive: journal
// segments that this node lacks are fetched in the background (PROTOCOL 6). At startup,
// completeBoot updates the journal once Raft has chosen a snapshot.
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
		err = m.completeJournal(img)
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

// completeBoot brings the journal up to the startup snapshot, and then allows entries to
// be applied.
func (m *machine) completeBoot() {
	m.mu.Lock()
	boot := m.boot
	m.booting, m.boot = false, nil
	m.mu.Unlock()
	if boot != nil {
		if err := m.completeJournal(*boot); err != nil {
			if m.stop.Err() == nil {
				_ = m.die(err)
			}
			return
		}
	}
	close(m.complete)
}

// completeJournal brings the journal up to a snapshot. A journal that already extends
// further keeps its extra records. They come from committed entries, and log replay
// verifies them.
func (m *machine) completeJournal(img image) error {
	if err := m.cfg.Journal.Restore(img.segments, img.tail); err != nil {
		return fmt.Errorf("complete journal of shard %d: %w", m.cfg.Shard, err)
	}
	return nil
}
