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
// The proposer goroutine owns everything about leading: the queue's far end,
// the entries in flight, the clock anchor, moves of leadership. Raft's own
// goroutines own the machine.
type Group struct {
	cfg       Config
	raft      *raft.Raft
	transport *strictraft.Transport // around cfg.Transport
	members   *Members
	machine   *machine
	lookout   *lookout
	// comparison is nil where cfg.Compare is.
	comparison *comparison
	// slowAt is when the disk was slow last; its watchdog sets it.
	slowAt atomic.Pointer[time.Time]
	inbox  *inbox
	moves  chan move
	// confirms are words that the voters' clocks are right.
	confirms chan confirm
	// spare are pendings that were answered; typical is the time of a commit.
	spare   sync.Pool
	typical atomic.Int64
	// stopped is closed when the proposer has answered all it ever took.
	stopped chan struct{}

	cancel context.CancelFunc
	wg     sync.WaitGroup

	closing  sync.Once
	closeErr error
	draining chan struct{}
	// reloading is held while raft's settings are read and changed.
	reloading sync.Mutex
	// usual is raft's usual heartbeat timeout in nanoseconds while the lookout has
	// given it a longer one, else 0.
	usual     atomic.Int64
	drainOnce sync.Once
}

// move asks the proposer to give leadership away.
type move struct {
	ctx context.Context
	// to are the voters that may take over, none for any.
	to   []string
	done chan error
}

// Open starts a replica. The first start of a shard founds its group with
// exactly the configured voters; later starts read it from the log. The group
// closes cfg.Transport with itself; where Open fails it stays the caller's.
//
// Open waits for no other node: a snapshot whose journal segments are not all
// here is completed from the peers while the replica already follows, but
// nothing newer is applied before that is done.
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
		cfg: cfg, cancel: cancel,
		inbox: newInbox(cfg.QueueSize), moves: make(chan move), confirms: make(chan confirm),
		stopped: make(chan struct{}), draining: make(chan struct{}),
	}
	g.machine = newMachine(&g.cfg, ctx)
	if compares && cfg.Compare != nil {
		g.comparison = newComparison(g, *cfg.Compare)
	}
	rc := cfg.raftConfig()
	if err := found(rc, &cfg); err != nil {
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
	g.raft = r
	g.machine.raft.Store(r)
	g.members = &Members{
		raft: r, transport: t, node: cfg.Node, election: cfg.Timers.Election, giveAway: g.GiveAway,
		up: cfg.Up, turn: make(chan struct{}, 1),
	}
	stopped := g.comparison != nil && cfg.Compare.Undecided != nil
	if stopped {
		g.machine.fuse.blow(*cfg.Compare.Undecided)
		t.Guard.StayShut()
	}
	t.Start(r, cfg.Snapshots)
	g.lookout = newLookout(g, cfg.Transport)
	g.wg.Go(func() { g.lookout.run(ctx) })
	if g.comparison != nil {
		g.wg.Go(func() { g.comparison.run(ctx) })
	}
	g.wg.Go(g.machine.completeBoot)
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

// newRaft is NewRaft, which panics where the log does not begin right after the
// snapshot it could use, before it starts anything.
func newRaft(rc *raft.Config, m raft.FSM, cfg *Config, t *strictraft.Transport) (r *raft.Raft, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			r, err = nil, fmt.Errorf("snapshot and log do not join, this replica has to rejoin as a new member: %v", cause)
		}
	}()
	if err = strictraft.CutTail(cfg.Logs, cfg.Snapshots); err != nil {
		return nil, fmt.Errorf("join snapshot and log: %w", err)
	}
	return raft.NewRaft(rc, strictraft.Ordered(m), spanning(cfg.Logs, cfg.Snapshots), &strictraft.Votes{StableStore: cfg.Stable}, cfg.Snapshots, t)
}

// found writes the first configuration where there is no log at all. It is the
// same entry on every voter, so a replica may write it again where a crash came
// between raft's first term and this entry. A replica that joins waits for the
// leader's word instead.
func found(rc *raft.Config, cfg *Config) error {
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
			return fmt.Errorf("found the group: %w", err)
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
		return fmt.Errorf("found the group: %w", err)
	}
	return nil
}

// Shard is the number of the group's shard.
func (g *Group) Shard() uint32 { return g.cfg.Shard }

// View lets fn read this replica's present state. fn must not keep what it is
// given, wait, or do I/O.
func (g *Group) View(fn func(*wallet.Shard)) { g.machine.view(fn) }

// Leader gives the leader this replica knows, "" for none.
func (g *Group) Leader() string {
	_, id := g.raft.LeaderWithID()
	return string(id)
}

// Leads reports whether this replica believes it leads and can answer. Belief
// is not proof: only a committed entry is.
func (g *Group) Leads() bool { return g.isRaftLeader() && !g.machine.fuse.isBlown() }

// isRaftLeader is Leads without regard to whether the machine still works.
func (g *Group) isRaftLeader() bool { return g.raft.State() == raft.Leader }

// Status is what operators see of a replica.
type Status struct {
	Shard        uint32
	Home         string
	Leader       string
	Term         uint64
	LastIndex    uint64
	CommitIndex  uint64
	AppliedIndex uint64
	Voters       []string
	Head         wallet.Head
}

// Status tells where this replica stands.
func (g *Group) Status() Status {
	st := Status{
		Shard: g.cfg.Shard, Home: g.home(), Leader: g.Leader(), Term: g.raft.CurrentTerm(),
		LastIndex: g.raft.LastIndex(), CommitIndex: g.raft.CommitIndex(), AppliedIndex: g.raft.AppliedIndex(),
		Voters: g.Voters(),
	}
	// Raft's count is the better one at rest: the machine never sees a new leader's empty entry.
	if done := g.applied(); done+strictraft.NearEntries < st.AppliedIndex {
		st.AppliedIndex = done
	}
	g.View(func(s *wallet.Shard) { st.Head = s.Head() })
	return st
}

// Waiting is how many requests wait for the proposer.
func (g *Group) Waiting() int { return g.inbox.waiting() }

// Snapshot takes a snapshot now, whatever the thresholds say.
func (g *Group) Snapshot() error {
	if err := g.raft.Snapshot().Error(); err != nil {
		return fmt.Errorf("snapshot shard %d: %w", g.cfg.Shard, err)
	}
	return nil
}

// Drain refuses new requests from now on and gives leadership away with nothing
// in flight, so that a planned stop costs one transfer instead of an election and
// leaves no request unknown. It tries until ctx ends.
func (g *Group) Drain(ctx context.Context) error {
	g.drainOnce.Do(func() { close(g.draining) })
	return g.GiveAway(ctx)
}

// GiveAway makes another voter lead with nothing in flight, trying until ctx ends;
// between two attempts this replica leads as before. It is done at once where this
// replica does not lead, or nobody else could.
func (g *Group) GiveAway(ctx context.Context) error { return g.GiveTo(ctx) }

// GiveTo is GiveAway to one of some voters; none are any.
func (g *Group) GiveTo(ctx context.Context, voters ...string) error {
	for {
		err := g.tryGive(ctx, voters)
		if err == nil {
			return nil
		}
		if !wait.For(ctx, moveRetry) {
			return fmt.Errorf("give leadership of shard %d away: %w", g.cfg.Shard, errors.Join(ctx.Err(), err))
		}
	}
}

// tryGive asks the proposer to give leadership away now.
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

// Close stops the replica and waits for everything it started. The entries in
// flight are still answered, waiting requests are refused. cfg.OnFatal must not
// call it.
func (g *Group) Close() error {
	g.closing.Do(func() {
		g.drainOnce.Do(func() { close(g.draining) })
		g.cancel()
		if !g.isRaftLeader() {
			g.transport.Stop() // raft answers nobody while it takes in a snapshot
		}
		// Raft must outlive what waits for its futures: a shutdown leaves those
		// it has queued unanswered for ever. While it runs it answers each of
		// them, at the latest when its lease ends. Its shutdown closes the
		// transport too.
		g.wg.Wait()
		g.members.close()
		g.transport.Stop()
		if err := g.raft.Shutdown().Error(); err != nil {
			g.closeErr = fmt.Errorf("stop shard %d: %w", g.cfg.Shard, err)
		}
	})
	return g.closeErr
}
