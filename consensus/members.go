package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

// changeTimeout limits the time to enqueue a membership change, not to commit it.
const changeTimeout = 2 * time.Second

// VotersOf returns the voters in Raft's latest configuration. That configuration may
// be uncommitted, but Raft already uses it to compute quorums.
func VotersOf(r *raft.Raft) []string { return strictraft.VotersOf(r) }

// Members changes a Raft group's membership, one node at a time. Its methods work only
// on the leader. Each call takes at most one step, so callers repeat it on the current
// leader until the change is complete.
//
// mu guards closed, and close waits for a change in progress. The turn channel is a
// lock that serializes changes and guards decided.
type Members struct {
	raft      *raft.Raft
	transport *strictraft.Transport
	node      string
	// up reports whether a node is up. giveAway transfers leadership.
	up       func(node string) bool
	giveAway func(ctx context.Context) error

	turn chan struct{}
	// decided is closed once Raft has resolved the latest change. It is nil before the
	// first.
	decided chan struct{}

	mu     sync.Mutex
	closed bool
	work   sync.WaitGroup
}

// SetEligible sets whether this replica may become the leader. Unlike the other methods it
// works on any replica. An ineligible replica still votes and replicates, and one that
// already leads continues until its leadership is transferred.
func (m *Members) SetEligible(eligible bool) { m.transport.SetEligible(eligible) }

// Progress describes how far a joining node has caught up.
type Progress struct {
	// Voter is true if the node is a voter in a committed configuration.
	Voter bool
	// AckedIndex is the last index that the node has acknowledged, and LastIndex is
	// the leader's last index.
	AckedIndex, LastIndex uint64
}

// Admit takes one step toward making a node a voter. It first adds the node as a
// non-voter, and promotes it once it has caught up. An earlier promotion could make
// the quorum wait for it.
func (m *Members) Admit(ctx context.Context, node string) (Progress, error) {
	if err := m.begin(ctx); err != nil {
		return Progress{}, err
	}
	defer m.end()
	id, address := raft.ServerID(node), raft.ServerAddress(node)
	suffrage, member := m.suffrage(id)
	switch {
	case member && suffrage == raft.Voter:
		// The configuration may be uncommitted. A barrier after it waits for the
		// commit.
		if err := m.barrier(ctx); err != nil {
			return Progress{}, err
		}
		return m.progress(node, true), nil
	case !member:
		if err := m.change(ctx, func() raft.Future { return m.raft.AddNonvoter(id, address, 0, changeTimeout) }); err != nil {
			return Progress{}, fmt.Errorf("add %s: %w", node, err)
		}
		return m.progress(node, false), nil
	}
	if !m.keepsUp(ctx, node) {
		return m.progress(node, false), nil
	}
	if err := m.change(ctx, func() raft.Future { return m.raft.AddVoter(id, address, 0, changeTimeout) }); err != nil {
		return Progress{}, fmt.Errorf("let %s vote: %w", node, err)
	}
	return m.progress(node, true), nil
}

// keepsUp reports whether a node acknowledges the current end of the log within one
// election timeout.
func (m *Members) keepsUp(ctx context.Context, node string) bool {
	target, timeout := m.raft.LastIndex(), m.raft.ReloadableConfig().ElectionTimeout
	for end := time.Now().Add(timeout); m.acknowledged(node) < target; {
		if time.Now().After(end) || !wait.For(ctx, timeout/20) {
			return false
		}
	}
	return true
}

func (m *Members) progress(node string, voter bool) Progress {
	return Progress{Voter: voter, LastIndex: m.raft.LastIndex(), AckedIndex: m.acknowledged(node)}
}

// acknowledged returns the last log index that a node has confirmed as durable.
func (m *Members) acknowledged(node string) uint64 {
	return m.transport.Acknowledged(raft.ServerID(node), m.raft.CurrentTerm())
}

// Expel removes a node from the group. If the node is the leader, it transfers
// leadership, and the caller must retry on the new leader. Expel rejects a removal
// that would leave no live quorum, because the group could then not even commit a
// change that undoes it.
func (m *Members) Expel(ctx context.Context, node string) error {
	if err := m.begin(ctx); err != nil {
		return err
	}
	defer m.end()
	id := raft.ServerID(node)
	suffrage, member := m.suffrage(id)
	if !member {
		return m.barrier(ctx)
	}
	if suffrage == raft.Voter {
		if err := m.survives(node); err != nil {
			return &Error{Effect: wallet.NotApplied, Code: CodeNoMajority, Err: err}
		}
	}
	if node == m.node {
		if err := m.giveAway(ctx); err != nil {
			return &Error{Effect: wallet.NotAppliedRetryable, Code: CodeNotLeader, Err: err}
		}
		return m.notLeader()
	}
	if err := m.change(ctx, func() raft.Future { return m.raft.RemoveServer(id, 0, changeTimeout) }); err != nil {
		return fmt.Errorf("remove %s: %w", node, err)
	}
	return nil
}

// survives returns an error unless a majority of the voters other than node is up.
func (m *Members) survives(node string) error {
	left := slices.DeleteFunc(VotersOf(m.raft), func(v string) bool { return v == node })
	up := 0
	for _, v := range left {
		if v == m.node || m.up(v) {
			up++
		}
	}
	if 2*up <= len(left) {
		return fmt.Errorf("without %s the voters are %v, of which %d are up: start or add another one first", node, left, up)
	}
	return nil
}

// Has reports whether a node is a voting or non-voting member. It works only on the
// leader.
func (m *Members) Has(node string) (bool, error) {
	if m.raft.State() != raft.Leader {
		return false, m.notLeader()
	}
	_, member := m.suffrage(raft.ServerID(node))
	return member, nil
}

// Lists reports whether this replica's configuration has a node as a voter or non-voter.
// Unlike the other methods, it also works on a follower.
func (m *Members) Lists(node string) bool {
	_, member := m.suffrage(raft.ServerID(node))
	return member
}

func (m *Members) suffrage(id raft.ServerID) (raft.ServerSuffrage, bool) {
	for _, s := range m.raft.GetConfiguration().Configuration().Servers {
		if s.ID == id {
			return s.Suffrage, true
		}
	}
	return 0, false
}

// begin waits for the previous change, which may still be running after its caller
// gave up, so that each change is checked against the resulting membership. It fails
// if this replica is not the leader or is closing.
func (m *Members) begin(ctx context.Context) error {
	if m.raft.State() != raft.Leader {
		return m.notLeader()
	}
	m.mu.Lock()
	closed := m.closed
	if !closed {
		m.work.Add(1)
	}
	m.mu.Unlock()
	if closed {
		return &Error{Effect: wallet.NotAppliedRetryable, Code: CodeDraining, Err: errors.New("the replica is shutting down")}
	}
	select {
	case m.turn <- struct{}{}:
	case <-ctx.Done():
		m.work.Done()
		return m.busy(ctx)
	}
	if m.decided == nil {
		return nil
	}
	select {
	case <-m.decided:
		return nil
	case <-ctx.Done():
		m.end()
		return m.busy(ctx)
	}
}

// end lets the next change begin.
func (m *Members) end() {
	<-m.turn
	m.work.Done()
}

func (m *Members) busy(ctx context.Context) error {
	return &Error{Effect: wallet.NotAppliedRetryable, Code: CodeDeadline, Err: fmt.Errorf("another membership change is in progress: %w", ctx.Err())}
}

func (m *Members) notLeader() error {
	_, leader := m.raft.LeaderWithID()
	return &Error{Effect: wallet.NotAppliedRetryable, Code: CodeNotLeader, Leader: string(leader)}
}

func (m *Members) barrier(ctx context.Context) error {
	return m.change(ctx, func() raft.Future { return m.raft.Barrier(changeTimeout) })
}

// change proposes an entry and waits for it to commit. After an error the effect may be unknown,
// and a retry resolves it. Raft completes the future no later than when the lease expires.
func (m *Members) change(ctx context.Context, propose func() raft.Future) error {
	release, ok := m.transport.ReserveLog(ctx)
	if !ok {
		return m.busy(ctx)
	}
	change := propose()
	done, decided := make(chan error, 1), make(chan struct{})
	m.decided = decided
	m.work.Add(1)
	go func() {
		defer m.work.Done()
		defer close(decided)
		defer release()
		done <- change.Error()
	}()
	select {
	case err := <-done:
		if err == nil {
			return nil
		}
		_, leader := m.raft.LeaderWithID()
		return ProposalError(err, string(leader))
	case <-ctx.Done():
		return &Error{Effect: wallet.Unknown, Code: CodeDeadline, Err: ctx.Err()}
	}
}

// close waits for membership changes in progress. Raft must keep running until close
// returns.
func (m *Members) close() {
	m.mu.Lock()
	m.closed = true
	m.mu.Unlock()
	m.work.Wait()
}

// Voters returns the voters in Raft's latest configuration. It is empty while a
// joining replica has not received one.
func (g *Group) Voters() []string { return VotersOf(g.raft) }

// home returns the preferred leader, or "" if there is none.
func (g *Group) home() string {
	if g.cfg.HomeOf == nil {
		return g.cfg.Home
	}
	return g.cfg.HomeOf(g.Voters())
}

// Members returns the handle for changing the shard's membership.
func (g *Group) Members() *Members { return g.members }

// TakesPart reports whether this replica has confirmed with a majority that it lost no
// durable state, and so may vote and acknowledge entries.
func (g *Group) TakesPart() bool { return g.transport.Guard.Open() }

// Hello responds to another replica's check for lost state. It returns the zero value
// if Config.Guard is nil.
func (g *Group) Hello(from Hello) Hello { return g.transport.Guard.Hello(from) }

// voters returns the nodes from which to fetch missing data. These are the current
// voters, or the configured ones until the current ones are known.
func (m *machine) voters() []string {
	if r := m.raft.Load(); r != nil {
		if voters := VotersOf(r); len(voters) > 0 {
			return voters
		}
	}
	return slices.Clone(m.cfg.Voters)
}
