package consensus

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

// Group is one replica of a wallet shard.
//
// The proposer goroutine owns all leader state: the queued tasks, the entries in
// flight, the clock anchor and leadership transfers. Raft's goroutines own the state
// machine.
type Group struct {
	cfg           Config
	raft          *raft.Raft
	transport     *strictraft.Transport // wraps cfg.Transport
	members       *Members
	machine       *machine
	leaderMonitor *leaderMonitor
	// lastAtOpen is the last index of the log that the replica started with.
	lastAtOpen uint64
	// comparison is nil if cfg.Compare is nil.
	comparison *comparison
	// readyTerm is the last term for which proposer.open succeeded, or 0 if it must run again.
	readyTerm atomic.Uint64
	// awaited counts the tasks of AwaitLead.
	awaited atomic.Uint32
	// candidacy is this replica's readiness during the leader's latest silence.
	candidacy atomic.Pointer[candidacy]
	// earlyClocks passes the readings from a vote to the proposer.
	earlyClocks atomic.Pointer[earlyClocks]
	// slowAt is when the watchdog last found the disk slow.
	slowAt atomic.Pointer[time.Time]
	inbox  *inbox
	moves  chan move
	// confirms carries ConfirmClocks requests to the proposer.
	confirms chan confirm
	// spare pools completed *pending values. typical is the average commit latency.
	spare   sync.Pool
	typical atomic.Int64
	// queueDelay is the longest time that a task of the latest entry spent in the queue.
	queueDelay atomic.Int64
	// stopped is closed once the proposer has completed all its tasks and exited.
	stopped chan struct{}

	cancel context.CancelFunc
	wg     sync.WaitGroup

	// A second Close waits for closed. Waiting in a sync.Once would stop virtual time.
	closing  atomic.Bool
	closed   chan struct{}
	closeErr error
	draining chan struct{}
	// usual saves the normal heartbeat timeout, in nanoseconds, while leaderMonitor
	// has temporarily raised Raft's timeout. It is 0 at other times.
	usual     atomic.Int64
	drainOnce sync.Once
}

// move asks the proposer to transfer leadership.
type move struct {
	ctx context.Context
	// to lists the allowed targets. If it is empty, any voter may take over.
	to   []string
	done chan error
}

// Open starts a replica. The first start bootstraps the group with the configured
// voters, and later starts read the membership from the log. If Open succeeds, the
// group takes ownership of cfg.Transport.
//
// Open does not wait for other nodes. If the snapshot references missing journal
// segments, they are fetched in the background. The replica follows the leader
// meanwhile, but applies nothing until the journal is complete.
func Open(cfg Config) (*Group, error) {
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("open shard %d: %w", cfg.Shard, err)
	}
	var log *strictraft.Log
	if tickets, ok := cfg.Logs.(Tickets); ok {
		log = strictraft.NewLog(cfg.Logs, tickets)
		cfg.Logs = log
	}
	ctx, cancel := context.WithCancel(context.Background())
	g := &Group{
		cfg: cfg, cancel: cancel, closed: make(chan struct{}),
		inbox: newInbox(cfg.QueueSize), moves: make(chan move), confirms: make(chan confirm),
		stopped: make(chan struct{}), draining: make(chan struct{}),
	}
	g.machine = newMachine(&g.cfg, ctx)
	if compares && cfg.Compare != nil {
		g.comparison = newComparison(g, *cfg.Compare)
	}
	rc := cfg.raftConfig()
	if err := bootstrapRaft(rc, &cfg); err != nil {
		cancel()
		return nil, fmt.Errorf("open shard %d: %w", cfg.Shard, err)
	}
	t, err := strictraft.New(cfg.strict(log), func(err error) { _ = g.machine.die(err) })
	if err != nil {
		cancel()
		return nil, fmt.Errorf("open shard %d: %w", cfg.Shard, err)
	}
	g.transport = t
	g.machine.guard, g.machine.log = t.Guard, log
	r, err := newRaft(rc, g.machine, &cfg, t)
	if err != nil {
		cancel()
		return nil, fmt.Errorf("open shard %d: %w", cfg.Shard, err)
	}
	g.raft, g.lastAtOpen = r, r.LastIndex()
	g.machine.raft.Store(r)
	g.members = &Members{
		raft: r, transport: t, node: cfg.Node, giveAway: g.GiveAway,
		up: cfg.Up, turn: make(chan struct{}, 1),
	}
	stopped := g.comparison != nil && cfg.Compare.Undecided != nil
	if stopped {
		g.machine.fuse.blow(*cfg.Compare.Undecided)
		t.Guard.StayShut()
	}
	t.Start(r, cfg.Snapshots)
	g.leaderMonitor = newLeaderMonitor(g, cfg.Transport)
	g.wg.Go(func() { g.leaderMonitor.run(ctx) })
	if g.comparison != nil {
		g.wg.Go(func() { g.comparison.run(ctx) })
	}
	g.wg.Go(func() {
		g.machine.completeBoot()
		g.machine.repairJournal()
	})
	g.wg.Go(func() { g.compact(ctx) })
	observations := make(chan raft.Observation, 64)
	observer := raft.NewObserver(observations, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	r.RegisterObserver(observer)
	g.wg.Go(func() {
		defer close(g.stopped)
		defer r.DeregisterObserver(observer)
		newProposer(g, observations).run(ctx)
	})
	if stopped {
		return g, g.Close()
	}
	return g, nil
}

// newRaft calls raft.NewRaft and converts its panic to an error. The library panics,
// before starting any goroutine, if there is a gap between the usable snapshot and the
// log.
func newRaft(rc *raft.Config, m raft.FSM, cfg *Config, t *strictraft.Transport) (r *raft.Raft, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			r, err = nil, fmt.Errorf("there is a gap between the snapshot and the log, so this replica has to rejoin as a new member: %v", cause)
		}
	}()
	if err = strictraft.CutTail(cfg.Logs, cfg.Snapshots); err != nil {
		return nil, fmt.Errorf("reconcile the log with the snapshot: %w", err)
	}
	return raft.NewRaft(rc, strictraft.Ordered(m), spanning(cfg.Logs, cfg.Snapshots, t.Compactable), &strictraft.Votes{StableStore: cfg.Stable, Transport: t}, cfg.Snapshots, t)
}

// bootstrapRaft writes the initial configuration as the first log entry if there is no
// log. It does so even if a term is already stored, as after a crash during an earlier
// bootstrap. That is safe because the entry is identical on every voter. A joining
// replica gets its configuration from the leader instead.
func bootstrapRaft(rc *raft.Config, cfg *Config) error {
	if cfg.Join {
		return nil
	}
	var servers raft.Configuration
	for _, v := range cfg.Voters {
		servers.Servers = append(servers.Servers, raft.Server{ID: raft.ServerID(v), Address: raft.ServerAddress(v)})
	}
	exists, err := raft.HasExistingState(cfg.Logs, cfg.Stable, cfg.Snapshots)
	if err != nil {
		return fmt.Errorf("look for existing state: %w", err)
	}
	if !exists {
		err = raft.BootstrapCluster(rc, cfg.Logs, cfg.Stable, cfg.Snapshots, cfg.Transport, servers)
		if err != nil {
			return fmt.Errorf("bootstrap the group: %w", err)
		}
		return nil
	}
	last, err := cfg.Logs.LastIndex()
	if err != nil {
		return fmt.Errorf("look for a log: %w", err)
	}
	snaps, err := cfg.Snapshots.List()
	if err != nil {
		return fmt.Errorf("look for snapshots: %w", err)
	}
	if last > 0 || len(snaps) > 0 {
		return nil
	}
	if term, err := cfg.Stable.GetUint64([]byte(keyCurrentTerm)); err != nil {
		return fmt.Errorf("look for a term: %w", err)
	} else if term > 1 {
		return fmt.Errorf("this replica was in term %d, and neither its log nor a whole snapshot is left: it has to rejoin as a new member", term)
	}
	first := &raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(servers)}
	if err := cfg.Logs.StoreLog(first); err != nil {
		return fmt.Errorf("bootstrap the group: %w", err)
	}
	return nil
}

// Shard returns the number of the group's shard.
func (g *Group) Shard() uint32 { return g.cfg.Shard }

// View lets fn read this replica's present state. fn must not keep what it is
// given, wait, or do I/O.
func (g *Group) View(fn func(*wallet.Shard)) { g.machine.view(fn) }

// Status describes a replica's Raft and ledger state.
type Status struct {
	Shard        uint32
	Leader       string
	Term         uint64
	LastIndex    uint64
	CommitIndex  uint64
	AppliedIndex uint64
	Voters       []string
	Head         wallet.Head
}

// Status returns this replica's current state.
func (g *Group) Status() Status {
	st := Status{
		Shard: g.cfg.Shard, Leader: g.Leader(), Term: g.raft.CurrentTerm(),
		LastIndex: g.raft.LastIndex(), CommitIndex: g.raft.CommitIndex(), AppliedIndex: g.raft.AppliedIndex(),
		Voters: g.Voters(),
	}
	// Raft's applied index includes entries that are only queued for the state
	// machine, so report the state machine's index if it is far behind. A small lag is
	// normal, because the state machine never sees a new leader's no-op entry.
	if done := g.applied(); done+strictraft.NearEntries < st.AppliedIndex {
		st.AppliedIndex = done
	}
	g.View(func(s *wallet.Shard) { st.Head = s.Head() })
	return st
}

// Waiting returns the number of requests queued for the proposer.
func (g *Group) Waiting() int { return g.inbox.waiting() }

// Snapshot takes a snapshot now, whatever the thresholds say.
func (g *Group) Snapshot() error {
	if err := g.raft.Snapshot().Error(); err != nil {
		return fmt.Errorf("snapshot shard %d: %w", g.cfg.Shard, err)
	}
	return nil
}

// Drain rejects new requests and transfers leadership once nothing is in flight. A
// planned shutdown thus needs no election timeout and leaves no request with an
// unknown outcome. Drain retries until ctx is done.
func (g *Group) Drain(ctx context.Context) error {
	g.drainOnce.Do(func() { close(g.draining) })
	return g.GiveAway(ctx)
}

// GiveAway transfers leadership to another voter once nothing is in flight. It retries
// until ctx is done, and the replica serves requests between attempts. It returns nil
// without a transfer if this replica is not the leader, is the only voter, or all
// other voters are leaving.
func (g *Group) GiveAway(ctx context.Context) error { return g.GiveTo(ctx) }

// GiveTo is like GiveAway, but transfers only to one of the given voters. An empty
// list allows any. A list of only this replica leaves nothing to do.
func (g *Group) GiveTo(ctx context.Context, voters ...string) error {
	if len(voters) == 1 && voters[0] == g.cfg.Node {
		return nil
	}
	for {
		err := g.tryGive(ctx, voters)
		if err == nil {
			return nil
		}
		if !wait.For(ctx, moveRetry) {
			return fmt.Errorf("transfer leadership of shard %d: %w", g.cfg.Shard, errors.Join(ctx.Err(), err))
		}
	}
}

// tryGive asks the proposer to make one attempt at a transfer.
func (g *Group) tryGive(ctx context.Context, voters []string) error {
	m := move{ctx: ctx, to: voters, done: make(chan error, 1)}
	select {
	case g.moves <- m:
		return <-m.done
	case <-g.stopped:
		return nil
	case <-ctx.Done():
		return ctx.Err() //nolint:wrapcheck // GiveAway says what ended
	}
}

// Close stops the replica and waits for its goroutines. Entries in flight are still
// resolved, and queued requests are rejected. cfg.OnFatal must not call Close.
func (g *Group) Close() error {
	if g.closing.Swap(true) {
		<-g.closed
		return g.closeErr
	}
	defer close(g.closed)
	g.drainOnce.Do(func() { close(g.draining) })
	g.cancel()
	if !g.isRaftLeader() {
		g.transport.Stop() // abort any snapshot installation, which would block Raft
	}
	// Wait for the goroutines before shutting Raft down. They may be waiting on
	// futures, which Raft never resolves if they are still queued at shutdown. A
	// running Raft resolves every future by the time the leader's lease expires.
	// Shutting Raft down also closes the transport.
	g.wg.Wait()
	g.members.close()
	g.transport.Stop()
	if err := g.raft.Shutdown().Error(); err != nil {
		g.closeErr = fmt.Errorf("stop shard %d: %w", g.cfg.Shard, err)
	}
	return g.closeErr
}
