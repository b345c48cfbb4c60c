package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// Timers holds a group's timeouts and snapshot thresholds. They must satisfy Lease ≤
// Heartbeat ≤ Election.
//
// Lease should be at least 1.5 times the p99 round trip that a leader needs to reach a
// quorum. Use the worst case, in which one region is lost and the quorum includes more
// distant voters.
type Timers struct {
	Heartbeat time.Duration
	Election  time.Duration
	Lease     time.Duration
	Commit    time.Duration
	// A snapshot is taken after SnapshotBytes of entries (64 MiB by default) or after
	// 16,384 entries, and later if the state is large. Raft also checks every
	// SnapshotEvery whether SnapshotEntries have accumulated. After a snapshot, the
	// log keeps up to TrailingEntries for lagging followers, limited to about
	// SnapshotBytes.
	SnapshotBytes   uint64
	SnapshotEntries uint64
	SnapshotEvery   time.Duration
	TrailingEntries uint64
}

// defaultSnapshotBytes is the amount of log that takes about a second to replay.
const defaultSnapshotBytes = 64 << 20

// LAN returns the timers for round trips of a few milliseconds on shared machines.
func LAN() Timers {
	return Timers{
		Heartbeat: 300 * time.Millisecond, Election: 300 * time.Millisecond, Lease: 200 * time.Millisecond,
		Commit: 50 * time.Millisecond, SnapshotEntries: 65536, SnapshotEvery: 30 * time.Second, TrailingEntries: 8192,
	}
}

// Peers is how a group queries the other voters outside Raft. Its methods are called
// concurrently.
type Peers interface {
	// Clocks returns the wall-clock times of a majority of the voters, in
	// milliseconds. Each voter appears at most once, and this node's time comes first.
	// Clocks should return as soon as it has a majority, because a new leader cannot
	// serve requests until then.
	Clocks(ctx context.Context, voters []string) ([]int64, error)
	// Segment fetches a sealed journal segment from any voter that has it. ctx also
	// applies to reading the result. After a failure Segment is called again and
	// should try another voter.
	Segment(ctx context.Context, shard uint32, voters []string, ref journal.SegmentRef) (io.ReadCloser, error)
	// Healthy returns how long a node has been continuously healthy, or 0 if it is not
	// healthy.
	Healthy(node string) time.Duration
}

// Observer receives events for metrics. Its methods must not block.
type Observer interface {
	Committed(shard uint32, ops int, took time.Duration)
	LeaderChanged(shard uint32, leader string)
}

// Config configures a Group. All fields except Join, Home, HomeOf, StandIn, Up, Loading,
// RecoveredFrom, Guard, Compare, Bootstrap, LedgerVersion, MinVersion, Witness, Observer, Cores and Load are required.
type Config struct {
	Cluster string
	Shard   uint32
	Node    string
	// Voters are the initial voters, used to bootstrap the shard. After that, Raft's
	// configuration is authoritative (see Group.Voters).
	Voters []string
	// Join starts an empty replica of an existing shard, which waits for the leader to
	// add it. Join has no effect if the replica already has a log.
	Join bool
	// Home is the preferred leader. If HomeOf is set, it chooses the preferred leader
	// from the current voters instead, and may return "" for none.
	Home   string
	HomeOf func(voters []string) string
	// StandIn chooses the preferred leader while the usual one is unhealthy, or returns "".
	StandIn func(home string, voters []string) string
	Timers  Timers

	Logs      raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	// Transport addresses voters by name. The group closes it.
	Transport raft.Transport
	Journal   *journal.Journal
	Peers     Peers
	// Up reports whether a node counts toward the quorum during a membership change. A
	// node with a full disk is up but not healthy: it votes, but should not lead. If
	// Up is nil, Peers.Healthy is used.
	Up func(node string) bool
	// Loading, if set, reports whether this node is still loading games, or would keep players
	// waiting for another reason. It then gets leadership by a transfer only as a last resort.
	// Loading must not block.
	Loading func() bool

	// Bootstrap returns the operations that a new leader must commit before it serves
	// requests, namely missing operator profiles and catalogue entries.
	Bootstrap func(*wallet.Shard) []wallet.Op

	// RecoveredFrom is empty unless this cluster was rebuilt from a surviving replica
	// of a cluster that lost its quorum. It is then the old cluster's name. The shard
	// adopts the old cluster's state and starts a new epoch before the first request.
	RecoveredFrom string
	// RecoveredEpoch is that epoch, or 0 for the one after the shard's own.
	RecoveredEpoch uint32

	// Guard keeps this replica out of the group if it has lost votes or entries that
	// it acknowledged (PROTOCOL 22). If nil, the check is disabled.
	Guard *GuardConfig

	// Compare enables divergence detection. If nil, the check is disabled.
	Compare *CompareConfig

	// LedgerVersion asks another voter for the newest wallet.Version that its build
	// supports. The leader activates a new version once all voters support it. If
	// LedgerVersion is nil, this replica activates none. It is called concurrently.
	LedgerVersion func(ctx context.Context, voter string) (uint8, error)
	// MinVersion is the floor: the ledger version below which this replica is never a ready leader.
	MinVersion uint8

	// Witness enables fast detection of a failed leader. If nil, only timeouts detect
	// one.
	Witness Witness

	// Now is the wall clock. Durations are measured on the monotonic clock instead, so
	// a clock step does not affect timeouts.
	Now func() time.Time
	// Rand is the source of entry salts. Only one goroutine reads it.
	Rand   io.Reader
	Logger *slog.Logger
	// RaftLogger receives the Raft library's log messages.
	RaftLogger hclog.Logger
	Observer   Observer
	// OnFatal is called once if this replica must stop, and should make the process
	// exit. Until then the replica transfers leadership and rejects requests. OnFatal
	// runs on a goroutine of the group and must not wait for Close.
	OnFatal func(error)
	// QueueSize limits the number of queued requests. The default is 4096.
	QueueSize int
	// Cores is shared by the groups of a node. If nil, tasks are evaluated one at a time, and
	// replay is not limited.
	Cores *Cores
	// Load is shared by the groups of a node. If nil, the group counts only its own operations.
	Load *Load
}

func (cfg *Config) validate() error {
	switch {
	case cfg.Cluster == "" || cfg.Node == "" || cfg.Shard == 0:
		return errors.New("a group needs a cluster, a node and a shard from 1")
	case len(cfg.Voters) == 0:
		return errors.New("a group needs voters")
	case cfg.Logs == nil || cfg.Stable == nil || cfg.Snapshots == nil || cfg.Transport == nil || cfg.Journal == nil || cfg.Peers == nil:
		return errors.New("a group needs its stores, its transport and its peers")
	case cfg.Now == nil || cfg.Rand == nil || cfg.Logger == nil || cfg.OnFatal == nil:
		return errors.New("a group needs a clock, randomness, a logger and an OnFatal")
	}
	voters := map[string]bool{}
	for _, v := range cfg.Voters {
		if v == "" || voters[v] {
			return fmt.Errorf("voter %q is named twice or has no name", v)
		}
		voters[v] = true
	}
	if !voters[cfg.Node] && !cfg.Join || cfg.Home != "" && !voters[cfg.Home] {
		return fmt.Errorf("node %q and home %q have to be voters", cfg.Node, cfg.Home)
	}
	if cfg.Up == nil {
		cfg.Up = func(node string) bool { return cfg.Peers.Healthy(node) > 0 }
	}
	if cfg.Load == nil {
		cfg.Load = &Load{}
	}
	if cfg.QueueSize <= 0 {
		cfg.QueueSize = 4096
	}
	if cfg.Timers == (Timers{}) {
		cfg.Timers = LAN()
	}
	if cfg.Timers.SnapshotBytes == 0 {
		cfg.Timers.SnapshotBytes = defaultSnapshotBytes
	}
	return nil
}

// raftConfig converts the configuration to the Raft library's settings.
func (cfg *Config) raftConfig() *raft.Config {
	rc := raft.DefaultConfig()
	rc.LocalID = raft.ServerID(cfg.Node)
	rc.HeartbeatTimeout = cfg.Timers.Heartbeat
	rc.ElectionTimeout = cfg.Timers.Election
	rc.LeaderLeaseTimeout = cfg.Timers.Lease
	rc.CommitTimeout = cfg.Timers.Commit
	rc.SnapshotThreshold = cfg.Timers.SnapshotEntries
	rc.SnapshotInterval = cfg.Timers.SnapshotEvery
	rc.TrailingLogs = cfg.Timers.TrailingEntries
	rc.MaxAppendEntries = strictraft.MessageEntries
	// Do not buffer entries on their way to Raft's main loop. The proposer already
	// batches operations, and hashicorp/raft never completes the future of an entry
	// that is still buffered at shutdown.
	rc.BatchApplyCh = false
	rc.ShutdownOnRemove = false
	rc.NoLegacyTelemetry = true
	rc.Logger = cfg.RaftLogger
	if rc.Logger == nil {
		rc.Logger = hclog.NewNullLogger()
	}
	return rc
}

// strict returns the configuration for strictraft.New. log is nil if log writes are
// synchronous. Otherwise the transport delays acknowledgements until log has been
// synced.
func (cfg *Config) strict(log *strictraft.Log) strictraft.Config {
	return strictraft.Config{
		Node: cfg.Node, Voters: cfg.Voters, Join: cfg.Join, Transport: cfg.Transport, Logs: cfg.Logs, Log: log, Guard: cfg.Guard,
		Lease: cfg.Timers.Lease,
	}
}
