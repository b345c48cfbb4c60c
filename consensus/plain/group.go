package plain

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// Machine is the replicated state machine. Its methods must be deterministic and are
// never called concurrently.
type Machine interface {
	// Apply applies a committed command and returns the response. A rejection must be
	// encoded in the response, because an error stops this replica.
	Apply(command []byte) (answer []byte, err error)
	// Snapshot encodes the state, Restore replaces it by an encoded one.
	Snapshot() ([]byte, error)
	Restore(snapshot []byte) error
}

// Config configures a Group. All fields except Join, Guard, Healthy, Opening, RaftLogger
// and InFlight are required.
type Config struct {
	// Name of the machine, in errors, logs and snapshots.
	Name   string
	Node   string
	Voters []string
	Timers consensus.Timers

	Logs      raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	// Transport addresses voters by name. The group closes it.
	Transport raft.Transport
	Machine   Machine
	// Join and Guard have the same meaning as in consensus.Config.
	Join  bool
	Guard *consensus.GuardConfig
	// Healthy reports whether a node is up. It is required only for membership
	// changes.
	Healthy func(node string) bool
	// Opening runs on a new leader that has applied its log, and may submit commands. The leader
	// is ready when it returns nil, so it must not wait long. After an error it runs again.
	Opening func(context.Context) error

	Logger     *slog.Logger
	RaftLogger hclog.Logger
	// OnFatal is called once if this replica must stop, and should make the process
	// exit. It runs on a goroutine of the group and must not wait for Close.
	OnFatal func(error)
	// InFlight limits the number of concurrent commands. The default is 64.
	InFlight int
}

func (cfg *Config) validate() error {
	switch {
	case cfg.Name == "" || len(cfg.Name) > 255 || cfg.Node == "" || cfg.Machine == nil:
		return errors.New("a group needs a name, a node and a machine")
	case cfg.Logs == nil || cfg.Stable == nil || cfg.Snapshots == nil || cfg.Transport == nil:
		return errors.New("a group needs its stores and its transport")
	case cfg.Logger == nil || cfg.OnFatal == nil:
		return errors.New("a group needs a logger and an OnFatal")
	case !slices.Contains(cfg.Voters, cfg.Node) && !cfg.Join:
		return fmt.Errorf("node %q has to be one of the voters %v", cfg.Node, cfg.Voters)
	}
	if cfg.InFlight <= 0 {
		cfg.InFlight = 64
	}
	return nil
}

// enqueueTimeout is how long a command may wait for raft to take it.
const enqueueTimeout = 2 * time.Second

// Group is one replica. mu guards closed; everything else is raft's own or set
// by Open.
type Group struct {
	cfg     Config
	replica *consensus.Replica
	raft    *raft.Raft // same as replica.Raft
	machine *machine
	slots   chan struct{}
	// resigning serializes calls to Resign. Each call acquires the whole slots
	// semaphore, so two concurrent calls could block each other.
	resigning sync.Mutex
	// readyTerm is the last term that this replica has opened as the leader.
	readyTerm atomic.Uint64
	// stop ends the goroutine that opens terms.
	stop context.CancelFunc

	mu     sync.Mutex
	closed bool
	work   sync.WaitGroup // openTerms, and commands raft has to answer; Add only while not closed

	closing  sync.Once
	closeErr error
}

// Open starts a replica without waiting for other nodes. The first start bootstraps
// the group with the configured voters. If Open succeeds, the group takes ownership of
// cfg.Transport.
func Open(cfg Config) (*Group, error) {
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("open %s: %w", cfg.Name, err)
	}
	g := &Group{cfg: cfg, slots: make(chan struct{}, cfg.InFlight)}
	g.machine = &machine{cfg: &g.cfg, blown: make(chan struct{})}
	var err error
	g.replica, err = consensus.StartRaft(consensus.RaftConfig{
		Node: cfg.Node, Voters: cfg.Voters, Join: cfg.Join, Timers: cfg.Timers, Logs: cfg.Logs, Stable: cfg.Stable,
		Snapshots: cfg.Snapshots, Transport: cfg.Transport, RaftLogger: cfg.RaftLogger,
		Guard: cfg.Guard, OnRefused: cfg.OnFatal, Healthy: cfg.Healthy,
	}, g.machine)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", cfg.Name, err)
	}
	ctx, stop := context.WithCancel(context.Background())
	g.raft, g.stop = g.replica.Raft, stop
	g.work.Go(func() { g.openTerms(ctx) })
	return g, nil
}

// Submit commits one command and returns the machine's response. Every error is a
// *consensus.Error. If ctx ends after the command was proposed, its effect is unknown.
//
// The command follows the whole log, so Submit does not wait for [Group.Leads]. A caller that
// builds a command from the state must.
func (g *Group) Submit(ctx context.Context, command []byte) ([]byte, error) {
	if err := g.checkElected(); err != nil {
		return nil, err
	}
	select {
	case g.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeDeadline, Err: ctx.Err()}
	}
	if !g.begin() {
		<-g.slots
		return nil, &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeDraining, Err: errors.New("the replica is shutting down")}
	}
	answers := make(chan answer, 1)
	go func() {
		defer g.work.Done()
		defer func() { <-g.slots }()
		answers <- g.propose(command)
	}()
	select {
	case a := <-answers:
		return a.data, a.err
	case <-ctx.Done():
		return nil, &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeDeadline, Err: ctx.Err()}
	}
}

// answer is the outcome of one command.
type answer struct {
	data []byte
	err  error
}

func (g *Group) begin() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return false
	}
	g.work.Add(1)
	return true
}

// propose submits a command and waits for its outcome. Raft resolves it no later than
// when the lease expires.
func (g *Group) propose(command []byte) answer {
	future := g.raft.Apply(command, enqueueTimeout)
	if err := future.Error(); err != nil {
		return answer{err: consensus.ProposalError(err, g.Leader())}
	}
	a, ok := future.Response().(*answer)
	if !ok {
		return answer{err: &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeInternal, Err: fmt.Errorf("the machine answered %T", future.Response())}}
	}
	return *a
}

// Retime sets the heartbeat timeout, the election timeout and the leader lease, but not to
// less than the configured lease.
func (g *Group) Retime(timeout time.Duration) {
	if err := g.replica.Retime(max(timeout, g.cfg.Timers.Lease)); err != nil {
		g.cfg.Logger.Error("failed to change the Raft timeouts", "error", err)
	}
}

// Members returns the handle for changing the group's membership.
func (g *Group) Members() *consensus.Members { return g.replica.Members }

// Voters returns the current voters. It is empty while a joining replica waits to be
// added.
func (g *Group) Voters() []string { return consensus.VotersOf(g.raft) }

// Hello responds to another replica's check for lost state. It returns the zero value
// if Config.Guard is nil.
func (g *Group) Hello(from consensus.Hello) consensus.Hello { return g.replica.Hello(from) }

// Status describes a replica's Raft state.
type Status struct {
	Leader       string
	CommitIndex  uint64
	AppliedIndex uint64
}

// Status returns this replica's current state.
func (g *Group) Status() Status {
	return Status{Leader: g.Leader(), CommitIndex: g.raft.CommitIndex(), AppliedIndex: g.raft.AppliedIndex()}
}

// Snapshot takes a snapshot now, whatever the thresholds say.
func (g *Group) Snapshot() error {
	if err := g.raft.Snapshot().Error(); err != nil {
		return fmt.Errorf("snapshot %s: %w", g.cfg.Name, err)
	}
	return nil
}

// ResignTo transfers leadership before a planned shutdown. It does nothing if this
// replica is not the leader or is the only voter. New commands wait during the
// transfer, so that none ends with an unknown outcome.
// It transfers only to one of the given voters. An empty list allows any.
func (g *Group) ResignTo(voters ...string) error {
	if g.raft.State() != raft.Leader {
		return nil
	}
	g.resigning.Lock()
	defer g.resigning.Unlock()
	for range cap(g.slots) {
		g.slots <- struct{}{} // waits for the commands in flight, which Raft always resolves
	}
	defer func() {
		for range cap(g.slots) {
			<-g.slots
		}
	}()
	if err := g.replica.GiveTo(context.Background(), voters...); err != nil {
		return fmt.Errorf("transfer leadership of %s: %w", g.cfg.Name, err)
	}
	return nil
}

// Close stops the replica and waits for its goroutines. Commands in flight are still
// resolved. cfg.OnFatal must not call Close.
func (g *Group) Close() error {
	g.closing.Do(func() {
		g.mu.Lock()
		g.closed = true
		g.mu.Unlock()
		g.stop()
		// Wait first, because Raft may never resolve a command that is pending at
		// shutdown.
		g.work.Wait()
		g.replica.Stop()
		if err := g.raft.Shutdown().Error(); err != nil {
			g.closeErr = fmt.Errorf("stop %s: %w", g.cfg.Name, err)
		}
	})
	return g.closeErr
}
