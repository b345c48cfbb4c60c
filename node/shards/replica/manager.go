package replica

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
)

// Config holds what all replicas of a node share.
type Config struct {
	Store *storage.Store
	// DataDir is the store's directory.
	DataDir string
	// Incarnation is the result of ReadIncarnation.
	Incarnation consensus.Life
	// Gate, if set, keeps all replicas out of their groups if one has lost data.
	Gate *consensus.Gate
	// Hello calls another node's replica of a group to exchange the Raft progress that
	// the voters have recorded for each other. This reveals a replica that has lost
	// data (PROTOCOL 22).
	Hello func(ctx context.Context, node string, group uint32, hello consensus.Hello) (consensus.Hello, error)
	// AllowSnapshot, if set, returns an error while the disk has no space for snapshots.
	AllowSnapshot func() error
	// WrapLog, if set, wraps the Raft log of each replica.
	WrapLog func(group uint32, log storage.GroupLog) storage.GroupLog
	// Files, if set, replaces a replica's journal and snapshot directories in a simulation.
	Files func(storeID uint32) (journal storage.Tree, snapshots storage.FS)
	Now   func() time.Time
	Log   *slog.Logger
	// Fatal stops the node.
	Fatal func(error)
}

// Manager opens replicas, replaces those that are unusable, and updates their stored state.
type Manager struct {
	Config
	// turn is a lock that serializes updates. It is held across I/O.
	turn chan struct{}
}

// NewManager returns a manager for the replicas in cfg.Store.
func NewManager(cfg Config) *Manager {
	return &Manager{Config: cfg, turn: make(chan struct{}, 1)}
}

// Update edits the stored state of this node's replica of a group. number is the
// replica's State.Copy. If the stored number differs, the replica has since been
// replaced, and Update does nothing.
func (m *Manager) Update(group, number uint32, edit func(*State)) error {
	m.turn <- struct{}{}
	defer func() { <-m.turn }()
	st, err := ReadState(m.Store, group)
	if err != nil || st.Copy != number {
		return err
	}
	edit(&st)
	return st.Save(m.Store, group)
}

// RecordDifference stores a confirmed or suspected divergence of a replica. If d is
// nil, it clears the record.
func (m *Manager) RecordDifference(r *Replica, d *consensus.Difference) error {
	err := m.Update(r.Shard, r.AtStart.Copy, func(st *State) {
		if st.Differs, st.AtMS = d, 0; d != nil {
			st.AtMS = m.Now().UnixMilli()
		}
	})
	if err != nil {
		m.Log.Error("could not store the result of the replica comparison; it will be lost on restart", "shard", r.Shard, "error", err)
	}
	return err
}

// stateToOpen returns the state of a shard's current replica. If that replica has
// diverged from the majority, it stores and returns the state of a new one.
func (m *Manager) stateToOpen(shard uint32) (State, error) {
	st, err := ReadState(m.Store, shard)
	if err != nil {
		return st, err
	}
	if st.Outvoted() {
		if st.Copy == MaxCopy {
			return st, fmt.Errorf("shard %d has reached the limit of %d replicas in this data directory: %w", shard, MaxCopy+1, *st.Differs)
		}
		m.Log.Warn("replacing a diverged replica; its files are kept", "shard", shard,
			"error", st.Differs, "journal", m.Store.JournalDir(st.StoreID(shard)), "snapshots", m.Store.SnapshotDir(st.StoreID(shard)))
		st = st.next()
		if err := st.Save(m.Store, shard); err != nil {
			return st, err
		}
	}
	return st, nil
}

// fatalHandler returns the function that stops the node after a replica's fatal error.
//
// A new replica may have inherited a journal that disagrees with the other voters,
// because the journal was written from a corrupt store. In that case the handler
// arranges for the next start to create another replica without that journal.
func (m *Manager) fatalHandler(shard uint32, st State) func(error) {
	return func(err error) {
		var diverged *journal.DivergenceError
		if st.Joins && st.Copy < MaxCopy && errors.As(err, &diverged) {
			err = errors.Join(fmt.Errorf("%w; the next start creates a new replica and keeps %s", err, m.Store.JournalDir(st.StoreID(shard))), m.Update(shard, st.Copy, func(now *State) { *now = st.next() }))
		} else if errors.As(err, &diverged) {
			err = fmt.Errorf("%w; this build may apply entries differently from the one that wrote %s: keep the data directory, do not upgrade any other node, and start that build again. "+
				"If that build also stops and the other voters have a quorum, move the data directory aside and rejoin this node as a new member", err, m.Store.JournalDir(st.StoreID(shard)))
		}
		m.Fatal(err)
	}
}

// replace stores and returns the state of a new replica for a group. The new replica
// inherits the old journal, which is safe because segments are verified by digest.
func (m *Manager) replace(group uint32, st State, cause error) (State, error) {
	if st.Copy == MaxCopy {
		return st, fmt.Errorf("the limit of %d replicas in this data directory is reached: %w", MaxCopy+1, cause)
	}
	next := st.next()
	m.Log.Error("replacing a corrupt replica with data from the other voters", "group", group, "error", cause,
		"snapshots", m.Store.SnapshotDir(st.StoreID(group)))
	from, to := m.Store.JournalDir(st.StoreID(group)), m.Store.JournalDir(next.StoreID(group))
	err := os.Rename(from, to)
	if err == nil {
		err = durable.SyncDir(filepath.Dir(to))
	}
	// If an earlier attempt crashed before it saved the state, the journal has already
	// been moved.
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
		return st, fmt.Errorf("move the journal: %w", err)
	}
	return next, next.Save(m.Store, group)
}

// Replaceable reports whether this node's replica can be replaced with an empty one,
// which requires the group to have a quorum without this node. That is assumed if the
// node joined an existing group, or if the group started with at least three voters.
func Replaceable(joins bool, voters []string) bool { return joins || len(voters) >= 3 }
