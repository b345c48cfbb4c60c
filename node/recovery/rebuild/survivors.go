package rebuild

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage"
)

// candidate is a surviving node's replica of a Raft group, which a recovery may use as
// its source.
type candidate struct {
	GroupRemains
	store *storage.Store
	state replica.State
	// otherJournals are the journal directories of the replicas that lost to this one.
	otherJournals []string
}

func (c candidate) group() uint32   { return cmp.Or(c.Shard, replica.RegistryGroup) }
func (c candidate) storeID() uint32 { return c.state.StoreID(c.group()) }

// journalDirs returns the replica's journal directory, unless it has none or has diverged.
func (c candidate) journalDirs() []string {
	if c.ShardSeq == 0 || c.state.Differs != nil {
		return nil
	}
	return []string{c.store.JournalDir(c.storeID())}
}

// beats reports whether this replica is a better source for recovery than the other
// one. Like a Raft election, it compares the last log term and then the last index, so
// the winner has every committed entry that the loser has. A replica that is empty or
// has diverged from the majority never wins.
func (c candidate) beats(other candidate) bool {
	if c.Outvoted || c.LastIndex == 0 {
		return false
	}
	return other.Outvoted || cmp.Or(cmp.Compare(c.LastTerm, other.LastTerm), cmp.Compare(c.LastIndex, other.LastIndex)) > 0
}

// withBest opens the stores of the other surviving nodes and runs the callback. For
// each Raft group i, own[i] is this node's replica and best[i] is the best replica
// among all survivors. withBest then closes all stores, including the one passed in.
func withBest(cfg config.Config, store *storage.Store, opts RecoverOptions, use func(recorded *placement.Placement, own, best []candidate) error) (err error) {
	stores := []*storage.Store{store}
	defer func() {
		for _, s := range stores {
			err = errors.Join(err, s.Close())
		}
	}()
	recorded, err := newestPlacement(cfg, opts)
	if err != nil {
		return err
	}
	own, err := candidatesOf(cfg, recorded, store, opts.SegmentRecords)
	if err != nil {
		return err
	}
	best := slices.Clone(own)
	for _, dir := range opts.From {
		other, err := openSurvivor(cfg, dir)
		if err != nil {
			return fmt.Errorf("--from %s: %w", dir, err)
		}
		stores = append(stores, other)
		theirs, err := candidatesOf(cfg, recorded, other, opts.SegmentRecords)
		if err == nil {
			err = takeBetter(best, theirs)
		}
		if err != nil {
			return fmt.Errorf("--from %s: %w", dir, err)
		}
	}
	return use(recorded, own, best)
}

// takeBetter compares another node's replicas with the best ones found so far, and
// updates the best slice wherever that node's replica is better.
func takeBetter(best, theirs []candidate) error {
	for _, c := range theirs {
		i := slices.IndexFunc(best, func(b candidate) bool { return b.Shard == c.Shard })
		if i < 0 {
			return fmt.Errorf("this node would not serve %s: add it to that group's voters in its configuration", placement.GroupName(c.group()))
		}
		if !c.beats(best[i]) {
			best[i].otherJournals = append(best[i].otherJournals, c.journalDirs()...)
			continue
		}
		if c.state.Differs != nil || best[i].state.Differs != nil && !best[i].Outvoted {
			return fmt.Errorf("the replicas of shard %d have diverged, so the longer log may be the wrong one: recover the node whose replica is correct, and leave out the others", c.Shard)
		}
		c.otherJournals = slices.Concat(best[i].otherJournals, best[i].journalDirs())
		best[i] = c
	}
	return nil
}

// openSurvivor opens the store in dir. The store must belong to the configured
// cluster, but may belong to a different node.
func openSurvivor(cfg config.Config, dir string) (*storage.Store, error) {
	if _, err := os.Stat(filepath.Join(dir, datadir.NodeFile)); err != nil {
		return nil, fmt.Errorf("not a data directory: %w", err)
	}
	if err := datadir.CheckSamePlacement(cfg.Data, dir); err != nil {
		return nil, err
	}
	cfg.Data = dir
	store, err := OpenExisting(cfg)
	var foreign interface{ Owner() string }
	if errors.As(err, &foreign) {
		cfg.Node = foreign.Owner()
		return OpenExisting(cfg)
	}
	return store, err
}

func remainsOf(candidates []candidate) (all []GroupRemains) {
	for _, c := range candidates {
		all = append(all, c.GroupRemains)
	}
	return all
}
