package rebuild

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// trialElection is the election timeout during a trial start. It can be short
	// because the group has a single voter.
	trialElection = 20 * time.Millisecond
	// maxOpenAttempts limits the leader's attempts to initialize its Raft term before
	// the trial start fails.
	maxOpenAttempts = 5
)

var errTrial = errors.New("not available in a trial start")

// trial checks that one Raft group of the rebuilt store can start. It runs the node's
// normal startup code without a network. The group replays its whole Raft log, but is
// prevented from writing snapshots, and usually from writing new operations.
type trial struct {
	cfg          *Config
	manager      *replica.Manager
	failed       chan error // holds the first failure
	openAttempts atomic.Int32
	gaps         []string // describes the journal segments that no survivor has
}

func newTrial(cfg *Config, store *storage.Store, dir string, wrap func(storage.GroupLog) storage.GroupLog) (*trial, error) {
	incarnation, err := replica.ReadIncarnation(store, cfg.Rand)
	if err != nil {
		return nil, err
	}
	t := &trial{cfg: cfg, failed: make(chan error, 1)}
	t.manager = replica.NewManager(replica.Config{
		Store: store, DataDir: dir, Incarnation: incarnation, Now: cfg.Now, Log: slog.New(slog.DiscardHandler), Fatal: t.fail,
		AllowSnapshot: func() error { return errTrial },
		WrapLog:       func(_ uint32, log storage.GroupLog) storage.GroupLog { return wrap(log) },
		Hello: func(context.Context, string, uint32, consensus.Hello) (consensus.Hello, error) {
			return consensus.Hello{}, errTrial
		},
	})
	return t, nil
}

func (t *trial) fail(err error) {
	select {
	case t.failed <- err:
	default:
	}
}

// replay starts a shard, and waits until it has replayed its Raft log.
func (t *trial) replay(ctx context.Context, s Source) (*replica.Replica, error) {
	replayed := make(chan struct{}, 1)
	r, err := t.manager.OpenShard(replica.ShardConfig{
		Shard: s.Group, Voters: []string{t.cfg.Node.Node},
		Journal: journal.Config{SegmentRecords: t.cfg.SegmentRecords, Archive: s.Archive, ArchiveStore: s.ArchiveStore},
		Group: func(*replica.Replica) consensus.Config {
			return consensus.Config{
				Cluster: t.cfg.Cluster, RecoveredFrom: t.cfg.Node.Cluster, RecoveredEpoch: t.cfg.epoch, Node: t.cfg.Node.Node, Timers: timers(trialElection),
				Transport: t.transport(), Peers: t, Now: t.cfg.Now, Rand: t.cfg.Rand, Logger: t.manager.Log,
				// A new leader calls Bootstrap once it has applied all earlier entries.
				Bootstrap: func(*wallet.Shard) []wallet.Op {
					t.openAttempts.Store(0)
					select {
					case replayed <- struct{}{}:
					default:
					}
					return nil
				},
			}
		},
	})
	if err != nil {
		return nil, err
	}
	select {
	case <-replayed:
		return r, nil
	case err = <-t.failed:
	case <-ctx.Done():
		err = ctx.Err()
	}
	return nil, errors.Join(err, r.Close())
}

// startShard replays a shard's Raft log, stops the shard and returns its state.
func (t *trial) startShard(ctx context.Context, s Source) (state *wallet.Shard, err error) {
	r, err := t.replay(ctx, s)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if err := r.Group.Close(); err != nil {
		return nil, err
	}
	if len(t.failed) > 0 { // Bootstrap is called even if the replay failed
		return nil, <-t.failed
	}
	r.Group.View(func(sh *wallet.Shard) { state = sh }) // a closed group no longer changes it
	if s.LocalJournalDir != "" {
		if err := r.Journal.CheckArchive(ctx); err != nil {
			return nil, fmt.Errorf("%w; copy that node's archive into this node's storage.archive", err)
		}
	}
	if err := truncateJournal(r.Journal, state.Head().Seq); err != nil {
		return nil, err
	}
	if err := t.salvage(ctx, r.Journal, s); err != nil {
		return nil, err
	}
	return state, t.cfg.mergeKeyFiles(ctx, s.Group, state, r.Journal)
}

// truncateJournal drops the journal records after lastSeq, because the new cluster
// will reuse their sequence numbers.
//
// Such records exist if a running node was backed up and its Raft log was copied
// before its journal. They cannot be replayed, because a journal record contains only
// part of the original Raft entry.
func truncateJournal(journal *journal.Journal, lastSeq uint64) error {
	if last, _ := journal.Last(); last == lastSeq {
		return nil
	}
	return journal.Truncate(lastSeq)
}

// salvage fills the journal's gaps from the other survivors, and notes those that remain.
func (t *trial) salvage(ctx context.Context, journal *journal.Journal, s Source) error {
	for _, dir := range s.OtherJournalDirs {
		if err := journal.Salvage(ctx, dir); err != nil {
			return fmt.Errorf("copy segments from %s: %w", dir, err)
		}
	}
	if gaps := journal.Unavailable(); len(gaps) > 0 {
		t.gaps = append(t.gaps, fmt.Sprintf("the journal segments with sequences %s of shard %d (balances are not affected)", gaps, s.Group))
	}
	return nil
}

// startRegistry returns the registry's state after its whole Raft log is applied. It
// starts the Raft group just to restore the snapshot, and then applies the remaining
// entries itself, because the group cannot signal when a replay has finished.
func (t *trial) startRegistry() (*registry.State, error) {
	machine := registry.NewMachine()
	group, _, err := t.manager.OpenRegistry([]string{t.cfg.Node.Node}, false, func() plain.Config {
		return plain.Config{Name: "registry", Node: t.cfg.Node.Node, Timers: timers(time.Hour), Transport: t.transport(), Machine: machine, Logger: t.manager.Log}
	})
	if err != nil {
		return nil, err
	}
	status := group.Status()
	if err := group.Close(); err != nil {
		return nil, err
	}
	log := t.manager.Store.Group(replica.RegistryGroup)
	last, err := log.LastIndex()
	if err != nil {
		return nil, err
	}
	for index := status.AppliedIndex + 1; index <= last; index++ {
		var entry raft.Log
		err := log.GetLog(index, &entry)
		if err == nil && entry.Type == raft.LogCommand {
			_, err = machine.Apply(entry.Data)
		}
		if err != nil {
			return nil, fmt.Errorf("apply entry %d: %w", index, err)
		}
	}
	return machine.State(), nil
}

func timers(election time.Duration) consensus.Timers {
	t := consensus.LAN()
	t.Heartbeat, t.Election, t.Lease = election, election, election
	return t
}

func (t *trial) transport() raft.Transport {
	_, transport := raft.NewInmemTransport(raft.ServerAddress(t.cfg.Node.Node))
	return transport
}

// Clocks implements consensus.Peers. The leader calls it on each attempt to initialize
// its Raft term, so Clocks also counts those attempts and fails the trial after too
// many.
func (t *trial) Clocks(context.Context, []string) ([]int64, error) {
	if t.openAttempts.Add(1) > maxOpenAttempts {
		t.fail(fmt.Errorf("its leader cannot open a term; if cluster %s was itself recovered and has never run, start it once", t.cfg.Node.Cluster))
	}
	return []int64{t.cfg.Now().UnixMilli()}, nil
}

// Segment implements consensus.Peers.
func (*trial) Segment(context.Context, uint32, []string, journal.SegmentRef) (io.ReadCloser, error) {
	return nil, errTrial
}

// Healthy implements consensus.Peers.
func (*trial) Healthy(string) time.Duration { return 0 }

// noCommands is a Raft log that rejects application commands. It accepts Raft's
// internal entries, such as no-ops.
type noCommands struct{ storage.GroupLog }

func (n noCommands) StoreLog(entry *raft.Log) error { return n.StoreLogs([]*raft.Log{entry}) }

func (n noCommands) StoreLogs(entries []*raft.Log) error {
	if slices.ContainsFunc(entries, func(e *raft.Log) bool { return e.Type == raft.LogCommand }) {
		return errTrial
	}
	return n.GroupLog.StoreLogs(entries)
}
