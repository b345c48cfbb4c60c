package storage

import (
	"errors"
	"fmt"
	"maps"

	"go.etcd.io/bbolt"
)

// request is one durable change. The writer calls apply inside a transaction
// and publish after the commit.
type request struct {
	records int
	bytes   int
	// apply may reject the request by returning a refusal, but only before it changes
	// anything. Any other error is fatal for the store.
	apply   func(*bbolt.Tx) error
	publish func()
	result  chan error // has capacity one
}

// refusal is an error that rejects one request without aborting the transaction.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// withEntries returns a copy of m with more entries.
func withEntries(m, more map[string][]byte) (map[string][]byte, error) {
	next := maps.Clone(m)
	if next == nil {
		next = make(map[string][]byte)
	}
	maps.Copy(next, more)
	total := 0
	for k, v := range next {
		total += len(k) + len(v) + 8
	}
	if total > maxKeyValueSize {
		return nil, refusal{fmt.Errorf("table would exceed %d bytes", maxKeyValueSize)}
	}
	return next, nil
}

// submit queues a request and waits until it is durable or refused.
func (s *Store) submit(r *request) error {
	r.result = make(chan error, 1)
	s.mu.Lock()
	if err := s.refusedLocked(); err != nil {
		s.mu.Unlock()
		return err
	}
	s.pending = append(s.pending, r)
	s.lag.Begin()
	s.mu.Unlock()
	s.kick()
	return <-r.result
}

func (s *Store) refusedLocked() error {
	if s.closed {
		return ErrClosed
	}
	if s.failed != nil {
		return fmt.Errorf("%w: %w", ErrFailed, s.failed)
	}
	return nil
}

func (s *Store) kick() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// write runs the writer goroutine. Requests that arrive during one commit form the
// next batch. If the disk is idle, a commit starts immediately.
func (s *Store) write() {
	for range s.wake {
		batch, stop := s.takePending()
		if err := s.commit(batch); err != nil {
			s.fail(err)
			return
		}
		if stop {
			close(s.done)
			return
		}
	}
}

func (s *Store) takePending() (batch []*request, stop bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	batch, s.pending = s.pending, nil
	if s.dropped {
		for _, r := range batch {
			r.result <- ErrClosed
		}
		batch = nil
	}
	return batch, s.closed
}

// commit writes a batch in one transaction, publishes it and notifies the callers. An
// error is fatal for the store.
func (s *Store) commit(batch []*request) error {
	if len(batch) == 0 {
		return nil
	}
	start := s.cfg.Now()
	tx, err := s.db.Begin(true)
	if err != nil {
		return answer(batch, err)
	}
	applied := batch[:0:0]
	records, bytes := 0, 0
	for _, r := range batch {
		err := r.apply(tx)
		var ref refusal
		if errors.As(err, &ref) {
			r.result <- ref.error
			continue
		}
		if err != nil {
			_ = tx.Rollback()
			return answer(batch, err)
		}
		applied = append(applied, r)
		records += r.records
		bytes += r.bytes
	}
	if len(applied) == 0 {
		s.lag.End(len(batch))
		return tx.Rollback()
	}
	if err := s.finish(tx); err != nil {
		return answer(applied, err)
	}
	for _, r := range applied {
		r.publish()
	}
	s.lag.End(len(batch))
	// Notify the observer first, so that metrics include a write by the time it
	// returns.
	if s.cfg.Observer != nil {
		s.cfg.Observer.FsyncDone(s.cfg.Now().Sub(start), records, bytes)
	}
	for _, r := range applied {
		r.result <- nil
	}
	return nil
}

// finish commits tx through the Config.NodeCommit fault injection hook. After Abandon
// it writes nothing to the file, even if the hook was already delaying this commit
// when Abandon was called.
func (s *Store) finish(tx *bbolt.Tx) error {
	committed := false
	err := s.cfg.NodeCommit(s.abandoned, func() error {
		select {
		case <-s.abandoned:
			return ErrClosed
		default:
		}
		committed = true
		return tx.Commit()
	})
	if !committed {
		_ = tx.Rollback()
		if err == nil {
			err = errors.New("commit was skipped")
		}
	}
	return err
}

// answer sends err to every request that has no result yet, and returns err.
func answer(batch []*request, err error) error {
	out := ErrClosed
	if !errors.Is(err, ErrClosed) {
		out = fmt.Errorf("%w: %w", ErrFailed, err)
	}
	for _, r := range batch {
		select {
		case r.result <- out:
		default: // already rejected
		}
	}
	return err
}

// fail rejects all pending requests and stops the writer. OnFatal runs last, so it may
// call Close or Abandon.
func (s *Store) fail(err error) {
	s.mu.Lock()
	abandoned := s.dropped
	s.failed = err
	batch := s.pending
	s.pending = nil
	s.mu.Unlock()
	_ = answer(batch, err)
	close(s.done)
	if abandoned {
		return
	}
	s.cfg.Logger.Error("commit failed, rejecting all further writes", "file", nodeFileName, "error", err)
	s.onFatal(err)
}

// onFatal calls Config.OnFatal at most once, whether the node file or the segment log
// failed.
func (s *Store) onFatal(err error) {
	s.fatal.Do(func() {
		if s.cfg.OnFatal != nil {
			s.cfg.OnFatal(err)
		}
	})
}

// Close commits pending writes, stops the writer and closes the files. It is
// idempotent. Later reads and writes return ErrClosed.
func (s *Store) Close() error { return s.stop(false) }

// Abandon simulates a process crash. Pending writes fail, and a commit in progress may
// or may not complete. All handles from this Store then reject reads and writes, so
// leftover goroutines cannot touch the files, and the directory can be reopened
// immediately. bbolt syncs every commit, so the file holds exactly the completed
// commits.
func (s *Store) Abandon() { _ = s.stop(true) }

func (s *Store) stop(drop bool) error {
	s.closeOnce.Do(func() {
		s.mu.Lock()
		s.closed = true
		s.dropped = drop
		s.mu.Unlock()
		if drop {
			close(s.abandoned)
		}
		s.kick()
		if s.log != nil && drop {
			s.log.Abandon()
		}
		<-s.done
		s.closeErr = s.closeFiles()
	})
	return s.closeErr
}

func (s *Store) closeFiles() error {
	var err error
	if s.log != nil {
		err = s.log.Close()
	}
	return errors.Join(err, s.db.Close())
}
