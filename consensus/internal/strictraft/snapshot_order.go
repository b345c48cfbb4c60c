package strictraft

import (
	"errors"
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// The library (v1.8.0, upstream 248) writes a local snapshot concurrently with its
// main loop. If a newer snapshot from the leader is installed meanwhile, the older
// local one is recorded as the latest when it finishes. The replica then rejects all
// entries after the leader's snapshot and is sent that snapshot repeatedly, until it
// takes its next local one.
//
// An installation therefore aborts a local snapshot that is still being written, or
// waits until the library has recorded a finished one.

// errOvertaken aborts a local snapshot.
var errOvertaken = errors.New("a newer snapshot of the leader is installed")

// States of a local snapshot.
const (
	writing int32 = iota
	overtaken
	finalized
)

// machine wraps an FSM so that a local snapshot ends before a leader's snapshot is
// restored. The library calls its methods from one goroutine, so the own field needs
// no lock.
type machine struct {
	raft.FSM

	own *ownSnapshot // the most recent local snapshot
}

// batching is the variant of machine for an FSM that implements raft.BatchingFSM.
type batching struct {
	*machine

	inner raft.BatchingFSM
}

// Ordered wraps fsm so that a local snapshot cannot supersede a newer one from the
// leader.
func Ordered(fsm raft.FSM) raft.FSM {
	m := &machine{FSM: fsm}
	if inner, ok := fsm.(raft.BatchingFSM); ok {
		return batching{m, inner}
	}
	return m
}

// ApplyBatch applies entries.
func (b batching) ApplyBatch(logs []*raft.Log) []any { return b.inner.ApplyBatch(logs) }

// StoreConfiguration forwards a committed configuration if the FSM implements
// raft.ConfigurationStore.
func (m *machine) StoreConfiguration(index uint64, conf raft.Configuration) {
	if store, ok := m.FSM.(raft.ConfigurationStore); ok {
		store.StoreConfiguration(index, conf)
	}
}

// Snapshot starts a local snapshot.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	inner, err := m.FSM.Snapshot()
	if err != nil {
		return nil, err //nolint:wrapcheck // the state machine's own error
	}
	m.own = &ownSnapshot{FSMSnapshot: inner, released: make(chan struct{})}
	return m.own, nil
}

// Restore aborts or waits for any local snapshot, and then restores the given one.
func (m *machine) Restore(snapshot io.ReadCloser) error {
	if m.own != nil && !m.own.state.CompareAndSwap(writing, overtaken) && m.own.state.Load() == finalized {
		<-m.own.released
	}
	return m.FSM.Restore(snapshot) //nolint:wrapcheck // the state machine's own error
}

// ownSnapshot is a local snapshot. released is closed once the library has recorded or
// abandoned it.
type ownSnapshot struct {
	raft.FSMSnapshot

	state    atomic.Int32
	released chan struct{}
}

// Persist writes the snapshot.
func (s *ownSnapshot) Persist(sink raft.SnapshotSink) error {
	return s.FSMSnapshot.Persist(ownSink{sink, s}) //nolint:wrapcheck // the state machine's own error
}

// Release releases the snapshot and unblocks Restore.
func (s *ownSnapshot) Release() {
	s.FSMSnapshot.Release()
	close(s.released)
}

// ownSink is the sink for a local snapshot. It fails once a newer snapshot from the
// leader is being installed, which makes hashicorp/raft cancel the local snapshot.
type ownSink struct {
	raft.SnapshotSink

	of *ownSnapshot
}

// Write adds to the snapshot.
func (k ownSink) Write(b []byte) (int, error) {
	if k.of.state.Load() == overtaken {
		return 0, errOvertaken
	}
	return k.SnapshotSink.Write(b) //nolint:wrapcheck // the store's own error
}

// Close finalizes the local snapshot, unless a newer one from the leader has
// superseded it.
func (k ownSink) Close() error {
	if !k.of.state.CompareAndSwap(writing, finalized) && k.of.state.Load() == overtaken {
		return errOvertaken
	}
	return k.SnapshotSink.Close() //nolint:wrapcheck // the store's own error
}
