package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
)

// copyState is what this node remembers of its replica of a group. One that differs
// from the majority is never opened again: its files stay, and the next start takes a
// fresh copy from the others under another number. One whose difference is not decided
// opens stopped.
type copyState struct {
	Version int `json:"v"`
	// Copy numbers the copies this node had, from 0.
	Copy uint32 `json:"copy"`
	// Renews says that the others have yet to forget the copy before, Joins that they
	// have yet to let this one vote.
	Renews bool `json:"renews,omitempty"`
	Joins  bool `json:"joins,omitempty"`
	// Member says that the group is known to have had this node: as the old copy while
	// Renews is set, as the fresh one afterwards.
	Member bool `json:"member,omitempty"`
	// Differs is why this copy is out or in doubt, AtMS when that was last stored.
	Differs *consensus.Difference `json:"differs,omitempty"`
	AtMS    int64                 `json:"at_ms,omitempty"`
}

const (
	copyStateVersion = 1
	// copyBits are left of a group's number in the store by those of shards; the
	// registry's has all of them, and its copies are counted in the last eight.
	copyBits = 24
	maxCopy  = 0xFE
)

func copyStateMark(shard uint32) string { return fmt.Sprintf("replica/%08x", shard) }

func readCopyState(store *storage.Store, shard uint32) (st copyState, err error) {
	b, ok := store.Mark(copyStateMark(shard))
	if !ok {
		return copyState{Version: copyStateVersion}, nil
	}
	if err := json.Unmarshal(b, &st); err != nil {
		return st, fmt.Errorf("read how the replica of shard %d stands: %w", shard, err)
	}
	if st.Version != copyStateVersion {
		return st, fmt.Errorf("read how the replica of shard %d stands: version %d needs a newer build", shard, st.Version)
	}
	return st, nil
}

func (st copyState) store(store *storage.Store, shard uint32) error {
	b, err := json.Marshal(st)
	if err == nil {
		err = store.SetMark(copyStateMark(shard), b)
	}
	if err != nil {
		return fmt.Errorf("remember how the replica of shard %d stands: %w", shard, err)
	}
	return nil
}

// next is the state of the fresh copy that follows this one.
func (st copyState) next() copyState {
	return copyState{Version: copyStateVersion, Copy: st.Copy + 1, Renews: true, Joins: true}
}

// kept is the number under which the store has a copy of a group.
func (st copyState) kept(group uint32) uint32 {
	if group == registryGroup {
		return group + st.Copy
	}
	return st.Copy<<copyBits | group
}

// keptGroup is the number under which a store has a group's present copy.
func keptGroup(store *storage.Store, group uint32) (uint32, error) {
	st, err := readCopyState(store, group)
	return st.kept(group), err
}

// copies decides which copy of a group this node opens, and begins fresh ones.
type copies struct {
	store *storage.Store
	log   *slog.Logger
	// fatal ends the node.
	fatal func(error)
	// turn has room for one change of a stored state.
	turn chan struct{}
}

func newCopies(store *storage.Store, log *slog.Logger, fatal func(error)) copies {
	return copies{store: store, log: log, fatal: fatal, turn: make(chan struct{}, 1)}
}

// change edits the stored state of a copy that is open, unless a later copy has begun.
func (c copies) change(group, number uint32, edit func(*copyState)) error {
	c.turn <- struct{}{}
	defer func() { <-c.turn }()
	st, err := readCopyState(c.store, group)
	if err != nil || st.Copy != number {
		return err
	}
	edit(&st)
	return st.store(c.store, group)
}

// noteDifference stores why a replica is out or in doubt, and with nil that it is neither.
func (c copies) noteDifference(r *replica, d *consensus.Difference, now time.Time) error {
	err := c.change(r.shard.ID, r.atStart.Copy, func(st *copyState) {
		if st.Differs, st.AtMS = d, 0; d != nil {
			st.AtMS = now.UnixMilli()
		}
	})
	if err != nil {
		c.log.Error("a restart forgets what the comparison of replicas found", "shard", r.shard.ID, "error", err)
	}
	return err
}

// outvoted says whether a majority was found to hold something else than this copy.
func (st copyState) outvoted() bool { return st.Differs != nil && st.Differs.Decided() }

// renew gives the copy of a shard to open: the last one, or a fresh one where that
// differs from what the others hold.
func (c copies) renew(shard *config.Shard) (copyState, error) {
	st, err := readCopyState(c.store, shard.ID)
	if err != nil {
		return st, err
	}
	if st.outvoted() {
		if st.Copy == maxCopy {
			return st, fmt.Errorf("shard %d has had %d copies here: %w", shard.ID, maxCopy+1, st.Differs)
		}
		c.log.Warn("this node's copy of a shard differs from the others': it takes a fresh one and keeps the old files", "shard", shard.ID,
			"error", st.Differs, "journal", c.store.JournalDir(st.kept(shard.ID)), "snapshots", c.store.SnapshotDir(st.kept(shard.ID)))
		st = st.next()
		if err := st.store(c.store, shard.ID); err != nil {
			return st, err
		}
	}
	shard.Join = shard.Join || st.Joins
	return st, nil
}

// ends gives what a replica's end does to the node. A fresh copy may have got a journal that
// holds other records than the voters', because the damaged store had said so: the next
// start begins one without it.
func (c copies) ends(shard uint32, st copyState) func(error) {
	return func(err error) {
		var diverged *storage.DivergenceError
		if st.Joins && st.Copy < maxCopy && errors.As(err, &diverged) {
			err = errors.Join(fmt.Errorf("%w; the next start takes a fresh copy and keeps %s", err, c.store.JournalDir(st.kept(shard))), c.change(shard, st.Copy, func(now *copyState) { *now = st.next() }))
		} else if errors.As(err, &diverged) {
			err = fmt.Errorf("%w; this build may apply entries differently from the one that wrote %s: keep the data folder, upgrade no further node, and start that build again. "+
				"If it stops too and a majority runs without this node, let this one rejoin as a new member with an empty folder", err, c.store.JournalDir(st.kept(shard)))
		}
		c.fatal(err)
	}
}

// replace notes that a group begins another copy, which gets the journal of the one
// before: its segments are known by their digests.
func (c copies) replace(group uint32, st copyState, cause error) (copyState, error) {
	if st.Copy == maxCopy {
		return st, fmt.Errorf("it has had %d copies here: %w", maxCopy+1, cause)
	}
	next := st.next()
	c.log.Error("this node's copy of a group is damaged: it takes a fresh one from the others", "group", group, "error", cause,
		"snapshots", c.store.SnapshotDir(st.kept(group)))
	from, to := c.store.JournalDir(st.kept(group)), c.store.JournalDir(next.kept(group))
	err := os.Rename(from, to)
	if err == nil {
		err = storage.SyncDir(filepath.Dir(to))
	}
	// Where a crash came before the note the new copy has the journal already.
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
		return st, fmt.Errorf("take over the journal: %w", err)
	}
	return next, next.store(c.store, group)
}
