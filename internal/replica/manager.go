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
	"github.com/edgereel/edgereel/storage"
)

// Config holds what all replicas of a node share.
type Config struct {
	Store *storage.Store
	// DataDir is the store's directory.
	DataDir string
	// Incarnation is the result of ReadIncarnation.
	Incarnation consensus.Life
	// Hello exchanges watermarks with another node's replica of a group (PROTOCOL 22).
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

// Update edits the stored state of a copy that is open, unless a later copy has begun.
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

// RecordDifference stores why a replica is out or in doubt, and with nil that it is neither.
func (m *Manager) RecordDifference(r *Replica, d *consensus.Difference) error {
	err := m.Update(r.Shard, r.AtStart.Copy, func(st *State) {
		if st.Differs, st.AtMS = d, 0; d != nil {
			st.AtMS = m.Now().UnixMilli()
		}
	})
	if err != nil {
		m.Log.Error("a restart forgets what the comparison of replicas found", "shard", r.Shard, "error", err)
	}
	return err
}

// stateToOpen gives the copy of a shard to open: the last one, or a fresh one where that
// differs from what the others hold.
func (m *Manager) stateToOpen(shard uint32) (State, error) {
	st, err := ReadState(m.Store, shard)
	if err != nil {
		return st, err
	}
	if st.Outvoted() {
		if st.Copy == MaxCopy {
			return st, fmt.Errorf("shard %d has had %d copies here: %w", shard, MaxCopy+1, st.Differs)
		}
		m.Log.Warn("this node's copy of a shard differs from the others': it takes a fresh one and keeps the old files", "shard", shard,
			"error", st.Differs, "journal", m.Store.JournalDir(st.StoreID(shard)), "snapshots", m.Store.SnapshotDir(st.StoreID(shard)))
		st = st.next()
		if err := st.Save(m.Store, shard); err != nil {
			return st, err
		}
	}
	return st, nil
}

// fatalHandler gives what a replica's end does to the node. A fresh copy may have got a journal that
// holds other records than the voters', because the damaged store had said so: the next
// start begins one without it.
func (m *Manager) fatalHandler(shard uint32, st State) func(error) {
	return func(err error) {
		var diverged *storage.DivergenceError
		if st.Joins && st.Copy < MaxCopy && errors.As(err, &diverged) {
			err = errors.Join(fmt.Errorf("%w; the next start takes a fresh copy and keeps %s", err, m.Store.JournalDir(st.StoreID(shard))), m.Update(shard, st.Copy, func(now *State) { *now = st.next() }))
		} else if errors.As(err, &diverged) {
			err = fmt.Errorf("%w; this build may apply entries differently from the one that wrote %s: keep the data folder, upgrade no further node, and start that build again. "+
				"If it stops too and a majority runs without this node, let this one rejoin as a new member with an empty folder", err, m.Store.JournalDir(st.StoreID(shard)))
		}
		m.Fatal(err)
	}
}

// replace notes that a group begins another copy, which gets the journal of the one
// before: its segments are known by their digests.
func (m *Manager) replace(group uint32, st State, cause error) (State, error) {
	if st.Copy == MaxCopy {
		return st, fmt.Errorf("it has had %d copies here: %w", MaxCopy+1, cause)
	}
	next := st.next()
	m.Log.Error("this node's copy of a group is damaged: it takes a fresh one from the others", "group", group, "error", cause,
		"snapshots", m.Store.SnapshotDir(st.StoreID(group)))
	from, to := m.Store.JournalDir(st.StoreID(group)), m.Store.JournalDir(next.StoreID(group))
	err := os.Rename(from, to)
	if err == nil {
		err = storage.SyncDir(filepath.Dir(to))
	}
	// Where a crash came before the note the new copy has the journal already.
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
		return st, fmt.Errorf("take over the journal: %w", err)
	}
	return next, next.Save(m.Store, group)
}

func Replaceable(joins bool, voters []string) bool { return joins || len(voters) >= 3 }
