package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
)

// RaftConfig configures a Raft group that is not a wallet shard.
type RaftConfig struct {
	Node   string
	Voters []string
	Timers Timers

	Logs      raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	// Transport addresses voters by name.
	Transport  raft.Transport
	RaftLogger hclog.Logger
	// Join has the same meaning as in Config.
	Join bool
	// Guard enables the check for lost durable state, as in Config. OnRefused is
	// called once if this replica fails that check.
	Guard     *GuardConfig
	OnRefused func(error)
	// Healthy reports whether a node is up. Membership changes use it.
	Healthy func(node string) bool
}

// Replica is a running member of a Raft group whose state machine is not a wallet
// shard.
type Replica struct {
	Raft      *raft.Raft
	Members   *Members
	node      string
	transport *strictraft.Transport
}

// GiveAway transfers leadership to a voter that has the whole log. It does nothing if
// this replica is not the leader or is the only voter. After an error this replica
// still leads. An entry proposed during the transfer has an unknown outcome.
func (r *Replica) GiveAway(ctx context.Context) error { return r.GiveTo(ctx) }

// GiveTo is like GiveAway, but transfers only to one of the given voters. An empty list allows any.
func (r *Replica) GiveTo(ctx context.Context, voters ...string) error {
	var errs error
	for _, v := range r.transport.Nearest(VotersOf(r.Raft), r.node) {
		if r.Raft.State() != raft.Leader {
			return nil
		}
		if len(voters) > 0 && !slices.Contains(voters, v) {
			continue
		}
		err := r.transport.Transfer(ctx, r.Raft, r.node, v)
		if err == nil {
			return nil
		}
		errs = errors.Join(errs, fmt.Errorf("to %s: %w", v, err))
	}
	return errs
}

// Retime sets the heartbeat timeout, the election timeout and the leader lease.
func (r *Replica) Retime(timeout time.Duration) error {
	_, _, err := r.transport.Retime(timeout)
	return err
}

// Stop waits for membership changes and aborts blocked requests. Call it before
// shutting down Raft.
func (r *Replica) Stop() {
	r.Members.close()
	r.transport.Stop()
}

// Hello responds to another replica's check for lost state. It returns the zero value
// if RaftConfig.Guard is nil.
func (r *Replica) Hello(from Hello) Hello {
	if r.transport.Guard == nil {
		return Hello{}
	}
	return r.transport.Guard.Hello(from)
}

// configured wraps an FSM to pass committed configurations to the strictraft.Guard,
// which tracks each member's progress to detect lost disks.
type configured struct {
	raft.FSM
	guard *strictraft.Guard
	snaps raft.SnapshotStore
}

func (c configured) StoreConfiguration(index uint64, conf raft.Configuration) {
	c.guard.Configured(index, conf.Servers)
}

func (c configured) Restore(snapshot io.ReadCloser) error {
	if err := c.FSM.Restore(snapshot); err != nil {
		return err //nolint:wrapcheck // the machine's own error
	}
	c.guard.ConfiguredBySnapshot(c.snaps)
	return nil
}

// StartRaft starts Raft for a non-batching state machine, with the same timers,
// bootstrap, workarounds and guard as a shard. The caller must call Replica.Stop
// before shutting down Raft, which closes the transport. If StartRaft fails, the
// caller still owns the transport.
func StartRaft(cfg RaftConfig, fsm raft.FSM) (*Replica, error) {
	c := Config{
		Node: cfg.Node, Voters: cfg.Voters, Join: cfg.Join, Timers: cfg.Timers, Guard: cfg.Guard,
		Logs: cfg.Logs, Stable: cfg.Stable, Snapshots: cfg.Snapshots, Transport: cfg.Transport, RaftLogger: cfg.RaftLogger,
	}
	rc := c.raftConfig()
	// Wrap the log so that every write waits for fsync. A strictraft.Log only becomes
	// asynchronous when a transport starts it, which does not happen for this one.
	if tickets, ok := c.Logs.(Tickets); ok {
		c.Logs = strictraft.NewLog(c.Logs, tickets)
	}
	if err := bootstrapRaft(rc, &c); err != nil {
		return nil, err
	}
	t, err := strictraft.New(c.strict(nil), cfg.OnRefused)
	if err != nil {
		return nil, fmt.Errorf("start raft: %w", err)
	}
	if t.Guard != nil {
		fsm = configured{fsm, t.Guard, cfg.Snapshots}
	}
	r, err := newRaft(rc, fsm, &c, t)
	if err != nil {
		return nil, err
	}
	t.Start(r, c.Snapshots)
	replica := &Replica{Raft: r, node: cfg.Node, transport: t}
	replica.Members = &Members{
		raft: r, transport: t, node: cfg.Node, up: cfg.Healthy,
		giveAway: replica.GiveAway, turn: make(chan struct{}, 1),
	}
	return replica, nil
}
