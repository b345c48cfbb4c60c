package replica

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
)

const (
	// KeptSnapshots is the number of snapshots that are retained for each group.
	KeptSnapshots = 2
	// VerifiedSegments is the number of recent segments that are verified when a journal
	// is opened. The node verifies older ones in the background.
	VerifiedSegments = 2
)

// ShardConfig describes the replica that OpenShard opens.
type ShardConfig struct {
	Shard uint32
	// Voters are the shard's initial voters. Join is set if this node was added later.
	Voters []string
	Join   bool
	// Founded means that the shard is known to exist and Voters are its current voters. An
	// empty replica then waits to be added, as with Join.
	Founded bool
	// Journal supplies the segment size, the archive and the callbacks. OpenShard sets the rest.
	Journal journal.Config
	// Group returns the Raft group's configuration with a new transport. It is called
	// for each attempt to open the replica, before r.Group is set. OpenShard completes
	// the configuration with the values from this ShardConfig, the replica's storage,
	// and the Guard and OnFatal fields.
	Group func(r *Replica) consensus.Config
}

// OpenShard opens this node's replica of a shard. It creates a new replica instead if
// the existing one has diverged from the majority, or if corrupt snapshots prevent its
// state from being rebuilt. If r.AtStart.Joins is set, the replica is not a voter yet,
// and the caller must run a [Rejoiner].
func (m *Manager) OpenShard(cfg ShardConfig) (r *Replica, err error) {
	st, err := m.stateToOpen(cfg.Shard)
	if err != nil {
		return nil, fmt.Errorf("open shard %d: %w", cfg.Shard, err)
	}
	err = m.openOrReplace(cfg.Shard, st, Replaceable(cfg.Join || st.Joins, cfg.Voters), func(st State) (err error) {
		r, err = m.openShard(cfg, st)
		return err
	})
	return r, err
}

func (m *Manager) openShard(cfg ShardConfig, st State) (_ *Replica, err error) {
	r, id, join := &Replica{Shard: cfg.Shard, AtStart: st}, st.StoreID(cfg.Shard), cfg.Join || cfg.Founded || st.Joins || st.Copy > 0
	j := cfg.Journal
	j.Dir, j.Shard, j.Logger, j.OnFatal = m.Store.JournalDir(id), cfg.Shard, m.Log, m.Fatal
	j.VerifySegments, j.SetAside = VerifiedSegments, true
	if m.Files != nil {
		j.FS, _ = m.Files(id)
	}
	if r.Journal, err = journal.Open(j); err != nil {
		return nil, fmt.Errorf("open shard %d: %w", cfg.Shard, err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.Journal.Close())
		}
	}()
	logs, snapshots, err := m.openRaftStorage(id)
	if err == nil {
		err = m.migrateJournalGap(r, logs, snapshots)
	}
	if err == nil {
		err = checkState(logs, snapshots)
	}
	if err != nil {
		return nil, fmt.Errorf("open shard %d: %w", cfg.Shard, err)
	}
	g := cfg.Group(r)
	g.Shard, g.Voters, g.Join = cfg.Shard, cfg.Voters, join
	g.Logs, g.Stable, g.Snapshots, g.Journal = logs, logs, snapshots, r.Journal
	g.Guard, g.OnFatal = m.guard(cfg.Shard, st), m.fatalHandler(cfg.Shard, st)
	if r.Group, err = consensus.Open(g); err != nil {
		return nil, errors.Join(explainOpenError(err, snapshots), closeTransport(g.Transport))
	}
	return r, nil
}

// OpenRegistry is like OpenShard for the registry, which has no journal. The arguments
// correspond to the fields of [ShardConfig].
func (m *Manager) OpenRegistry(voters []string, join bool, group func() plain.Config) (g *plain.Group, atStart State, err error) {
	st, err := ReadState(m.Store, RegistryGroup)
	if err != nil {
		return nil, st, err
	}
	err = m.openOrReplace(RegistryGroup, st, Replaceable(join, voters), func(st State) error {
		groupLog, snapshots, err := m.openRaftStorage(st.StoreID(RegistryGroup))
		if err != nil {
			return err
		}
		logs := storage.Synchronous(groupLog)
		if err := checkState(logs, snapshots); err != nil {
			return err
		}
		cfg := group()
		cfg.Voters, cfg.Join = voters, join || st.Joins
		cfg.Logs, cfg.Stable, cfg.Snapshots = logs, logs, snapshots
		cfg.Guard, cfg.OnFatal = m.guard(RegistryGroup, st), m.Fatal
		if g, err = plain.Open(cfg); err != nil {
			return errors.Join(explainOpenError(err, snapshots), closeTransport(cfg.Transport))
		}
		atStart = st
		return nil
	})
	if err != nil {
		return nil, st, fmt.Errorf("open the registry: %w", err)
	}
	return g, atStart, nil
}

// openOrReplace calls open. If the replica has lost its state and is replaceable, it calls
// open again for a new replica.
func (m *Manager) openOrReplace(group uint32, st State, replaceable bool, open func(State) error) error {
	err := open(st)
	if !errors.Is(err, errNoState) || !replaceable {
		return err
	}
	if st, err = m.replace(group, st, err); err != nil {
		return fmt.Errorf("replace the replica of group %d: %w", group, err)
	}
	return open(st)
}

func (m *Manager) openRaftStorage(storeID uint32) (storage.GroupLog, *storage.Snapshots, error) {
	cfg := storage.SnapshotConfig{
		Dir: m.Store.SnapshotDir(storeID), Keep: KeptSnapshots, Now: m.Now, Logger: m.Log.With("group", storeID), OnFatal: m.Fatal, Room: m.AllowSnapshot,
	}
	if m.Files != nil {
		_, cfg.FS = m.Files(storeID)
	}
	snapshots, err := storage.OpenSnapshots(cfg)
	if err != nil {
		return nil, nil, err
	}
	logs := m.Store.Group(storeID)
	if m.WrapLog != nil {
		logs = m.WrapLog(GroupOf(storeID), logs)
	}
	return logs, snapshots, nil
}

// guard configures the check that keeps a replica out of its group if it has lost votes or
// entries that it acknowledged (PROTOCOL 22).
func (m *Manager) guard(group uint32, st State) *consensus.GuardConfig {
	return &consensus.GuardConfig{
		Life: m.Incarnation, Gate: m.Gate, Store: m.Store, Key: fmt.Sprintf("marks/%08x", st.StoreID(group)), Logger: m.Log.With("group", group),
		Ask: func(ctx context.Context, node string, hello consensus.Hello) (consensus.Hello, error) {
			return m.Hello(ctx, node, group, hello)
		},
	}
}

func closeTransport(t raft.Transport) error {
	if c, ok := t.(io.Closer); ok {
		return c.Close()
	}
	return nil
}

// errNoState means that a replica has lost the snapshot that its log starts from.
var errNoState = errors.New("its snapshots are corrupt, and its log does not reach back to an intact one")

// checkState returns errNoState if all snapshots are corrupt and the log does not
// start at index 1. Raft would mistake such a replica for a new one.
func checkState(logs raft.LogStore, snapshots *storage.Snapshots) error {
	first, err := logs.FirstIndex()
	if err != nil {
		return fmt.Errorf("read the log's first index: %w", err)
	}
	whole, err := snapshots.List()
	if err != nil {
		return fmt.Errorf("list snapshots: %w", err)
	}
	if len(whole) == 0 && first != 1 && snapshots.Damaged() {
		return errNoState
	}
	return nil
}

// explainOpenError adds errNoState to err if a snapshot was found to be corrupt.
func explainOpenError(err error, snapshots *storage.Snapshots) error {
	if snapshots.Damaged() {
		return fmt.Errorf("%w: %w", errNoState, err)
	}
	return err
}
