package node

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage"
)

// openStore opens the data folder's store. Where it is damaged and the others can do
// without this node, the node comes back as a new member of its groups.
func (n *Node) openStore(cfg storage.Config) (*storage.Store, error) {
	if !storage.BegunAnew(cfg.Dir) {
		store, err := storage.Open(cfg)
		if !storage.IsDamage(err) || !n.replaceable() || cfg.LogFS != nil {
			return store, err
		}
		n.log.Error("the data folder is damaged: this node takes what it had from the others", "error", err)
	}
	store, kept, err := storage.OpenAnew(cfg, n.noteAnew)
	if err == nil && kept != "" {
		n.log.Warn("the damaged files are kept: remove them once this node votes again", "folder", kept)
	}
	return store, err
}

// replaceable says whether each group of this node has a majority without it.
func (n *Node) replaceable() bool {
	for _, s := range n.cfg.Votes() {
		if !replaceable(s.Join, s.Voters) {
			return false
		}
	}
	r := n.cfg.Registry
	return !slices.Contains(r.Voters, n.cfg.Node) || replaceable(r.Join, r.Voters)
}

func replaceable(joins bool, voters []string) bool { return joins || len(voters) >= 3 }

// noteAnew writes into a new store that the others have yet to forget this node. Its
// journals are whatever copy the old store had last.
func (n *Node) noteAnew(store *storage.Store) error {
	st := standing{Version: standingVersion, Renews: true, Joins: true}
	for _, s := range n.cfg.Votes() {
		mine := st
		for c := uint32(1); c <= maxCopy; c++ {
			if _, err := os.Stat(store.JournalDir(c<<copyBits | s.ID)); err == nil {
				mine.Copy = c
			}
		}
		if err := mine.store(store, s.ID); err != nil {
			return err
		}
	}
	return st.store(store, registryGroup)
}

// errNoState says that a copy has lost the state that its log continues.
var errNoState = errors.New("its snapshots are damaged, and its log does not go on from an earlier one")

// hasState refuses a copy without a snapshot that had one. Raft would take it for new.
func hasState(logs raft.LogStore, snapshots *storage.Snapshots) error {
	first, err := logs.FirstIndex()
	if err != nil {
		return fmt.Errorf("find the log's begin: %w", err)
	}
	whole, err := snapshots.List()
	if err != nil {
		return fmt.Errorf("look for snapshots: %w", err)
	}
	if len(whole) == 0 && first != 1 && snapshots.Damaged() {
		return errNoState
	}
	return nil
}

// noState adds that a copy did not open for want of a whole snapshot.
func noState(err error, snapshots *storage.Snapshots) error {
	if snapshots.Damaged() {
		return fmt.Errorf("%w: %w", errNoState, err)
	}
	return err
}

// ends gives what a replica's end does to the node. A fresh copy may have got a journal that
// holds other records than the voters', because the damaged store had said so: the next
// start begins one without it.
func (n *Node) ends(shard uint32, st standing) func(error) {
	return func(err error) {
		var diverged *storage.DivergenceError
		if st.Joins && st.Copy < maxCopy && errors.As(err, &diverged) {
			next := standing{Version: standingVersion, Copy: st.Copy + 1, Renews: true, Joins: true}
			err = errors.Join(fmt.Errorf("%w; the next start takes a fresh copy and keeps %s", err, n.store.JournalDir(st.kept(shard))), next.store(n.store, shard))
		} else if errors.As(err, &diverged) {
			err = fmt.Errorf("%w; this build may apply entries differently from the one that wrote %s: keep the data folder, upgrade no further node, and start that build again. "+
				"If it stops too and a majority runs without this node, let this one rejoin as a new member with an empty folder", err, n.store.JournalDir(st.kept(shard)))
		}
		n.fatal(err)
	}
}

// replaceCopy notes that a group begins another copy, which gets the journal of the one
// before: its segments are known by their digests.
func (n *Node) replaceCopy(group uint32, st standing, cause error) (standing, error) {
	if st.Copy == maxCopy {
		return st, fmt.Errorf("it has had %d copies here: %w", maxCopy+1, cause)
	}
	next := standing{Version: standingVersion, Copy: st.Copy + 1, Renews: true, Joins: true}
	n.log.Error("this node's copy of a group is damaged: it takes a fresh one from the others", "group", group, "error", cause,
		"snapshots", n.store.SnapshotDir(st.kept(group)))
	from, to := n.store.JournalDir(st.kept(group)), n.store.JournalDir(next.kept(group))
	err := os.Rename(from, to)
	if err == nil {
		err = storage.SyncDir(filepath.Dir(to))
	}
	// Where a crash came before the note the new copy has the journal already.
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
		return st, fmt.Errorf("take over the journal: %w", err)
	}
	return next, next.store(n.store, group)
}
