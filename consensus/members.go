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

// changeTimeout bounds handing a change of members to raft, not its commit.
const changeTimeout = 2 * time.Second

// VotersOf lists the voters of raft's latest configuration, which may not be
// committed yet: raft itself counts majorities by it.
func VotersOf(r *raft.Raft) []string { return strictraft.VotersOf(r) }

// Members changes who belongs to a Raft group, one node at a time. Its methods
// work on the leader alone; each call takes at most one step, and may be
// repeated, on whichever node leads then, until the change is made.
//
// mu guards closed; a change under way is waited for by close. Whoever holds the token of
// turn makes a change, and owns decided.
type Members struct {
	raft      *raft.Raft
	transport *strictraft.Transport
	node      string
	election  time.Duration
	// up tells a node that is up, giveAway makes another voter lead.
	up       func(node string) bool
	giveAway func(ctx context.Context) error

	turn chan struct{}
	// decided is closed once raft has answered the latest change; nil before the first.
	decided chan struct{}

	mu     sync.Mutex
	closed bool
	work   sync.WaitGroup
}

// SetEligible sets whether this replica may become the leader. Unlike the other methods it
// works on any replica. An ineligible replica still votes and replicates, and one that
// already leads continues until its leadership is transferred.
func (m *Members) SetEligible(eligible bool) { m.transport.SetEligible(eligible) }

// Progress is how far a node is that was or is to be added.
type Progress struct {
	// Voter says that it votes, by a committed configuration.
	Voter bool
	// AckedIndex is how far it has acknowledged the log, LastIndex how far the
	// leader's log reaches.
	AckedIndex, LastIndex uint64
}

// Admit brings a node one step nearer to voting: it receives the log first, and
// votes once it keeps up with the leader. A node that votes too early would
// make the majority wait for it.
func (m *Members) Admit(ctx context.Context, node string) (Progress, error) {
	if err := m.begin(ctx); err != nil {
		return Progress{}, err
	}
	defer m.end()
	id, address := raft.ServerID(node), raft.ServerAddress(node)
	suffrage, member := m.suffrage(id)
	switch {
	case member && suffrage == raft.Voter:
		// What is configured may not be committed: this entry comes behind it.
		if err := m.changed(ctx, m.raft.Barrier(changeTimeout)); err != nil {
			return Progress{}, err
		}
		return m.progress(node, true), nil
	case !member:
		if err := m.changed(ctx, m.raft.AddNonvoter(id, address, 0, changeTimeout)); err != nil {
			return Progress{}, fmt.Errorf("add %s: %w", node, err)
		}
		return m.progress(node, false), nil
	}
	if !m.keepsUp(ctx, node) {
		return m.progress(node, false), nil
	}
	if err := m.changed(ctx, m.raft.AddVoter(id, address, 0, changeTimeout)); err != nil {
		return Progress{}, fmt.Errorf("let %s vote: %w", node, err)
	}
	return m.progress(node, true), nil
}

// keepsUp says whether a node acknowledges within an election timeout what the
// log holds now.
func (m *Members) keepsUp(ctx context.Context, node string) bool {
	target := m.raft.LastIndex()
	for end := time.Now().Add(m.election); m.acknowledged(node) < target; {
		if time.Now().After(end) || !wait.For(ctx, m.election/20) {
			return false
		}
	}
	return true
}

func (m *Members) progress(node string, voter bool) Progress {
	return Progress{Voter: voter, LastIndex: m.raft.LastIndex(), AckedIndex: m.acknowledged(node)}
}

// acknowledged is how far a node's log is known to be on its disk.
func (m *Members) acknowledged(node string) uint64 {
	return m.transport.Acknowledged(raft.ServerID(node), m.raft.CurrentTerm())
}

// Expel takes a node out of the group. A leader gives leadership away first, and
// the next leader is to be asked. It refuses what would leave the group without
// a majority that is up: nothing could be committed then, the way back included.
func (m *Members) Expel(ctx context.Context, node string) error {
	if err := m.begin(ctx); err != nil {
		return err
	}
	defer m.end()
	id := raft.ServerID(node)
	suffrage, member := m.suffrage(id)
	if !member {
		return m.changed(ctx, m.raft.Barrier(changeTimeout))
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
	if err := m.changed(ctx, m.raft.RemoveServer(id, 0, changeTimeout)); err != nil {
		return fmt.Errorf("remove %s: %w", node, err)
	}
	return nil
}

// survives says whether the voters without a node have a majority that is up.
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

// Has says whether a node belongs to the group, with a vote or not yet. Like a change, it
// is for the leader.
func (m *Members) Has(node string) (bool, error) {
	if m.raft.State() != raft.Leader {
		return false, m.notLeader()
	}
	_, member := m.suffrage(raft.ServerID(node))
	return member, nil
}

func (m *Members) suffrage(id raft.ServerID) (raft.ServerSuffrage, bool) {
	for _, s := range m.raft.GetConfiguration().Configuration().Servers {
		if s.ID == id {
			return s.Suffrage, true
		}
	}
	return 0, false
}

// begin waits for the change before, which may still be under way though its caller has
// gone: each is judged by the members that the one before leaves. It refuses where this
// replica does not lead, or closes.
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
		return &Error{Effect: wallet.NotAppliedRetryable, Code: CodeDraining, Err: errors.New("the replica closes")}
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
	return &Error{Effect: wallet.NotAppliedRetryable, Code: CodeDeadline, Err: fmt.Errorf("another change of members is under way: %w", ctx.Err())}
}

func (m *Members) notLeader() error {
	_, leader := m.raft.LeaderWithID()
	return &Error{Effect: wallet.NotAppliedRetryable, Code: CodeNotLeader, Leader: string(leader)}
}

// changed waits for a change. Its effect is unknown where that fails, and a
// repeat finds out; raft answers at the latest when the lease ends.
func (m *Members) changed(ctx context.Context, change raft.Future) error {
	done, decided := make(chan error, 1), make(chan struct{})
	m.decided = decided
	m.work.Add(1)
	go func() {
		defer m.work.Done()
		defer close(decided)
		done <- change.Error()
	}()
	select {
	case err := <-done:
		if err == nil {
			return nil
		}
		_, leader := m.raft.LeaderWithID()
		return proposalError(err, string(leader))
	case <-ctx.Done():
		return &Error{Effect: wallet.Unknown, Code: CodeDeadline, Err: ctx.Err()}
	}
}

// close waits for changes under way; raft must run until then.
func (m *Members) close() {
	m.mu.Lock()
	m.closed = true
	m.mu.Unlock()
	m.work.Wait()
}

// Voters lists who votes in the shard now, by raft's latest configuration; none
// while a replica that joins has not heard of its shard.
func (g *Group) Voters() []string { return VotersOf(g.raft) }

// home is the voter that leads when it is healthy, "" for none.
func (g *Group) home() string {
	if g.cfg.HomeOf == nil {
		return g.cfg.Home
	}
	return g.cfg.HomeOf(g.Voters())
}

// Members changes who belongs to the shard.
func (g *Group) Members() *Members { return g.members }

// TakesPart says whether this replica may vote and acknowledge: a majority has
// told what it remembers of it.
func (g *Group) TakesPart() bool { return g.transport.Guard.Open() }

// Hello answers another replica of the shard; a group without a guard knows
// nothing.
func (g *Group) Hello(from Hello) Hello { return g.transport.Guard.Hello(from) }

// voters are those to ask for what this replica lacks: the present ones, or the
// configured ones while the present ones are not known.
func (m *machine) voters() []string {
	if r := m.raft.Load(); r != nil {
		if voters := VotersOf(r); len(voters) > 0 {
			return voters
		}
	}
	return slices.Clone(m.cfg.Voters)
}
