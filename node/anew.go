package node

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
)

// openStore opens the data folder's store. Where it is damaged and the others can do
// without this node, the node comes back as a new member of its groups.
func openStore(node *config.Config, cfg storage.Config, now placement, log *slog.Logger) (*storage.Store, error) {
	if !storage.BegunAnew(cfg.Dir) {
		store, err := storage.Open(cfg)
		if !storage.IsDamage(err) || !nodeReplaceable(node) || cfg.LogFS != nil {
			return store, err
		}
		log.Error("the data folder is damaged: this node takes what it had from the others", "error", err)
	}
	// The new store is prepared for the configured shards, so those must be the right ones.
	if _, err := checkPlacement(cfg.Dir, now, log); err != nil {
		return nil, err
	}
	store, kept, err := storage.OpenAnew(cfg, func(store *storage.Store) error { return noteAnew(node, store) })
	if err == nil && kept != "" {
		log.Warn("the damaged files are kept: remove them once this node votes again", "folder", kept)
	}
	return store, err
}

// nodeReplaceable says whether each group of a node has a majority without it.
func nodeReplaceable(cfg *config.Config) bool {
	for _, s := range cfg.Votes() {
		if !replaceable(s.Join, s.Voters) {
			return false
		}
	}
	r := cfg.Registry
	return !slices.Contains(r.Voters, cfg.Node) || replaceable(r.Join, r.Voters)
}

func replaceable(joins bool, voters []string) bool { return joins || len(voters) >= 3 }

// noteAnew writes into a new store that the others have yet to forget this node. Its
// journals are whatever copy the old store had last.
func noteAnew(cfg *config.Config, store *storage.Store) error {
	st := copyState{Version: copyStateVersion, Renews: true, Joins: true}
	for _, s := range cfg.Votes() {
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
