package consensus

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// snapshot is an immutable view of the state, which is written out while new entries
// are applied. The journal needs no such view: its existing records never change, so
// Persist can read them later.
type snapshot struct {
	journal *journal.Journal
	frozen  *wallet.Frozen
	// listSegments is set if other replicas cannot fetch the segment index.
	listSegments bool
	// log is set if log writes return before fsync. In that case log.Await(ticket)
	// waits until all entries in the snapshot are durable.
	log    *strictraft.Log
	ticket uint64
	// size receives the size of the finished snapshot.
	size *atomic.Uint64
	// stop aborts the write, so that a shutdown does not wait for it.
	stop context.Context
}

// Persist writes the snapshot. It syncs the journal first, because Raft then deletes
// the log entries from which the journal could be rebuilt.
func (s *snapshot) Persist(sink raft.SnapshotSink) error {
	out := &counted{w: sink, stop: s.stop}
	if err := s.write(out); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return fmt.Errorf("finish snapshot: %w", err)
	}
	s.size.Store(out.n)
	return nil
}

func (s *snapshot) write(w io.Writer) error {
	if s.log != nil {
		// A snapshot must not cover entries that are not yet durable in the log.
		if err := s.log.Await(s.ticket); err != nil {
			return err
		}
	}
	var img image
	head := s.frozen.Head()
	version := imageVersionFor(head.Version)
	if s.listSegments {
		version = min(version, imageVersion2)
	}
	if head.Seq > 0 {
		if err := s.journal.Sync(); err != nil {
			return fmt.Errorf("sync journal before the snapshot: %w", err)
		}
		var err error
		if img.tail, err = s.journal.TailAt(head.Seq); err == nil && version <= imageVersion2 {
			img.segments, err = s.journal.RefsAt(head.Seq)
		}
		if err != nil {
			return fmt.Errorf("collect journal up to %d: %w", head.Seq, err)
		}
	}
	buffered := bufio.NewWriterSize(w, chunkBytes)
	if err := img.write(buffered, version, s.frozen); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	if err := buffered.Flush(); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	return nil
}

// Release releases the frozen state.
func (s *snapshot) Release() { s.frozen.Release() }

// counted is a writer that counts bytes, and fails once stop is done.
type counted struct {
	w    io.Writer
	stop context.Context
	n    uint64
}

func (c *counted) Write(b []byte) (int, error) {
	if err := c.stop.Err(); err != nil {
		return 0, fmt.Errorf("the replica is shutting down: %w", err)
	}
	n, err := c.w.Write(b)
	c.n += uint64(n)
	return n, err //nolint:wrapcheck // the writer's own error
}
