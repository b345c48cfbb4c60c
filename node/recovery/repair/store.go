package repair

import (
	"log/slog"
	"os"
	"slices"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage"
)

// OpenStore opens the store in the data directory. If the store is corrupt and every
// group can form a quorum without this node, OpenStore moves the corrupt files aside
// and creates a new store. The node then rejoins its groups as a new member.
func OpenStore(node *config.Config, cfg storage.Config, founding datadir.Placement, log *slog.Logger) (*storage.Store, error) {
	unlock, err := rebuild.Lock(cfg.Dir, false)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if err := rebuild.CheckFinished(cfg.Dir); err != nil {
		return nil, err
	}
	if !storage.BegunAnew(cfg.Dir) {
		store, err := storage.Open(cfg)
		if !storage.IsDamage(err) || !nodeReplaceable(node) || cfg.LogFS != nil {
			return store, err
		}
		log.Error("the data directory is corrupt: this node will restore its data from the other voters", "error", err)
	}
	// The new store is set up for the configured shards, so first check that they
	// match the shards that this data directory was created with.
	if _, err := datadir.CheckPlacement(cfg.Dir, founding, log); err != nil {
		return nil, err
	}
	store, kept, err := storage.OpenAnew(cfg, func(store *storage.Store) error { return markForRejoin(node, store) })
	if err == nil && kept != "" {
		log.Warn("the corrupt files are kept: remove them once this node votes again", "folder", kept)
	}
	return store, err
}

// nodeReplaceable reports whether each of the node's groups can form a quorum without
// it.
func nodeReplaceable(cfg *config.Config) bool {
	if p, _ := placement.Load(cfg); p.Recorded() {
		return !slices.ContainsFunc(p.Groups(), func(g placement.Shard) bool { return !replica.Replaceable(!g.Votes(cfg.Node), g.Voters) })
	}
	for _, s := range cfg.Votes() {
		if !replica.Replaceable(s.Join, s.Voters) {
			return false
		}
	}
	r := cfg.Registry
	return !slices.Contains(r.Voters, cfg.Node) || replica.Replaceable(r.Join, r.Voters)
}

// markForRejoin records in a new store that all replicas must rejoin their groups.
// Successive replicas of a shard are numbered (State.Copy), and each has its own
// journal directory. markForRejoin picks the highest number whose directory exists, so
// that the new replica reuses that journal.
func markForRejoin(cfg *config.Config, store *storage.Store) error {
	st := replica.Rejoining(0)
	p, _ := placement.Load(cfg) // if the cache is corrupt too, node.yaml applies
	for _, s := range p.Shards {
		mine, held := st, s.Holds(cfg.Node)
		for c := uint32(0); c <= replica.MaxCopy; c++ {
			if _, err := os.Stat(store.JournalDir(replica.Rejoining(c).StoreID(s.ID))); err == nil {
				mine.Copy, held = c, true
			}
		}
		if !held {
			continue
		}
		if err := mine.Save(store, s.ID); err != nil {
			return err
		}
	}
	return st.Save(store, replica.RegistryGroup)
}
