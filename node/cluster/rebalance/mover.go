package rebalance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/shards/placement"
)

const (
	stepEvery = 250 * time.Millisecond
	warnEvery = time.Minute
)

var errPlanChanged = errors.New("the plan has changed")

// mover carries out one move of a plan. Its fields only pace the move, so another node can
// take over at any time.
type mover struct {
	*Service
	placement.Move
	planID string
	index  int
	// startAt is the end of the pause before the move.
	startAt, warnedAt time.Time
	// goalSeq is the leader's sequence when the move began.
	goalSeq uint64
}

// RunMoves carries out the recorded plan while this node leads the registry, until ctx is done.
func (s *Service) RunMoves(ctx context.Context) {
	var m *mover
	for ctx.Err() == nil {
		p, changed := s.roster.Placement.Changed()
		if !p.Plan.Running() {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		if m == nil || !m.isCurrent(p) {
			m = s.newMover(p.Plan)
		}
		if !s.roster.Registry.Leads() || !m.try(ctx, p) {
			wait.For(ctx, stepEvery)
		}
	}
}

func (s *Service) newMover(plan placement.Plan) *mover {
	m := &mover{Service: s, Move: plan.Moves[plan.Done], planID: plan.ID, index: plan.Done, startAt: time.Now()}
	if plan.Done > 0 && plan.Moves[plan.Done-1].Shard != m.Shard {
		m.startAt = m.startAt.Add(time.Duration(plan.PauseMS) * time.Millisecond)
	}
	m.warnedAt = m.startAt
	s.waiting.Store(new(string))
	return m
}

func (m *mover) isCurrent(p *placement.Placement) bool {
	return p.Plan.Running() && p.Plan.ID == m.planID && p.Plan.Done == m.index
}

// try advances the move as far as possible, and reports whether it has ended.
func (m *mover) try(ctx context.Context, p *placement.Placement) bool {
	g := p.Group(m.Shard)
	if begun := g != nil && g.Holds(m.To); !begun && !p.Plan.Canceled && time.Now().Before(m.startAt) {
		return false
	}
	step := m.move
	if len(m.CreateOn) > 0 {
		step = m.create
	}
	err := step(ctx, p)
	if err == nil {
		return true
	}
	m.waiting.Store(new(err.Error()))
	if time.Since(m.warnedAt) > warnEvery {
		m.warnedAt = time.Now()
		m.Log.WarnContext(ctx, "a move is still waiting", "move", m.String(), "error", err)
	}
	return false
}

// update edits the placement, provided that this move is still the current one.
func (m *mover) update(ctx context.Context, action string, edit func(*placement.Placement)) error {
	return m.change(ctx, action, m.String(), func(p *placement.Placement) error {
		if !m.isCurrent(p) {
			return errPlanChanged
		}
		edit(p)
		return nil
	})
}

func (m *mover) move(ctx context.Context, p *placement.Placement) error {
	group, err := m.askLeader(ctx, request{Op: opMembers, Group: m.Shard})
	if err != nil {
		return err
	}
	if p.Plan.Canceled && !group.votes(m.To) {
		return m.end(ctx, false)
	}
	switch {
	case m.To == "":
		err = m.Cluster.History.AllowRemoval(ctx, m.Shard, m.From)
	case !group.votes(m.To):
		err = m.copyReplica(ctx, group)
	}
	if err == nil {
		_, err = m.askLeader(ctx, request{Op: opMoveVote, Group: m.Shard, From: m.From, Node: m.To})
	}
	if err != nil {
		return err
	}
	return m.end(ctx, true)
}

// copyReplica makes the target a non-voter, and returns nil once it has the shard's state
// and history.
func (m *mover) copyReplica(ctx context.Context, group response) error {
	if err := m.update(ctx, "", func(p *placement.Placement) { p.Group(m.Shard).Join(m.To) }); err != nil || m.Shard == 0 {
		return err // every host already has a replica of the registry
	}
	m.goalSeq = cmp.Or(m.goalSeq, group.Seq)
	target, err := m.ask(ctx, m.To, request{Op: opReplica, Group: m.Shard})
	if err == nil && !group.lists(m.To) {
		_, err = m.askLeader(ctx, request{Op: opAddNonVoter, Group: m.Shard, Node: m.To})
	}
	if err != nil {
		return err
	}
	if target.Seq < m.goalSeq {
		return fmt.Errorf("%s has applied %d of %d operations", m.To, target.Seq, group.Seq)
	}
	return m.Cluster.History.CheckFetched(ctx, m.Shard, m.To, group.Voters)
}

// end records the voters after a finished or abandoned move.
func (m *mover) end(ctx context.Context, finished bool) error {
	leaving, action := m.To, "move canceled"
	if finished {
		leaving, action = m.From, "move finished"
	}
	req := request{Op: opRemoveNonVoter, Group: m.Shard, Node: leaving}
	if m.Shard == 0 { // a host stays a member of the registry
		req.Op = opMembers
	}
	group, err := m.askLeader(ctx, req)
	if err != nil {
		return err
	}
	if group.votes(leaving) { // a request that had timed out took effect meanwhile
		return fmt.Errorf("%s has a vote", leaving)
	}
	err = m.update(ctx, action, func(p *placement.Placement) {
		g := p.Group(m.Shard)
		for _, node := range []string{m.To, m.From} {
			if group.votes(node) {
				g.Promote(node)
			} else {
				g.Remove(node)
			}
		}
		if finished {
			g.Home = cmp.Or(m.Home, g.Home)
			p.Plan.Done++
		} else {
			p.Plan.Moves = p.Plan.Moves[:m.index]
		}
	})
	if err == nil {
		m.Log.InfoContext(ctx, "a move has ended", "move", m.String(), "finished", finished)
		m.sendLeaderHome(ctx)
	}
	return err
}

// sendLeaderHome saves players the 15 seconds after which the shard would do so itself.
func (m *mover) sendLeaderHome(ctx context.Context) {
	p := m.now()
	g := p.Group(m.Shard)
	if i := slices.IndexFunc(g.Voters, func(node string) bool { return p.RegionOf(node) == g.Home }); i >= 0 && m.Shard != 0 {
		_, _ = m.askLeader(ctx, request{Op: opHandOver, Group: m.Shard, Node: g.Voters[i]})
	}
}
