package consensus

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
)

// Committed returns the voters and non-voters of the current configuration. It first
// commits an entry, so a deposed leader cannot respond with an old configuration.
func (m *Members) Committed(ctx context.Context) (voters, nonVoters []string, err error) {
	if err := m.begin(ctx); err != nil {
		return nil, nil, err
	}
	defer m.end()
	term := m.raft.CurrentTerm()
	if err := m.barrier(ctx); err != nil {
		return nil, nil, err
	}
	for _, s := range m.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, string(s.ID))
		} else {
			nonVoters = append(nonVoters, string(s.ID))
		}
	}
	if m.raft.CurrentTerm() != term {
		return nil, nil, m.notLeader()
	}
	return voters, nonVoters, nil
}

// SetNonVoter adds a node as a non-voter, or removes a non-voter. It leaves a voter unchanged.
func (m *Members) SetNonVoter(ctx context.Context, node string, wanted bool) error {
	if err := m.begin(ctx); err != nil {
		return err
	}
	defer m.end()
	id := raft.ServerID(node)
	switch suffrage, member := m.suffrage(id); {
	case wanted && !member:
		return m.change(ctx, func() raft.Future { return m.raft.AddNonvoter(id, raft.ServerAddress(node), 0, changeTimeout) })
	case !wanted && member && suffrage != raft.Voter:
		return m.change(ctx, func() raft.Future { return m.raft.RemoveServer(id, 0, changeTimeout) })
	}
	return nil
}

// MoveVote promotes the non-voter to, and demotes the voter from to a non-voter. Either
// name may be empty. If from is the leader, it transfers leadership, and the caller must
// retry on the new leader. A retry also completes an interrupted call.
//
// The library has no joint consensus, so the group has one extra voter between the two
// changes. If both nodes are in one region, the group needs that region for its quorum
// meanwhile. To keep that to one commit, MoveVote starts only when every voter that stays
// has just acknowledged an entry, and makes the second change immediately. The opposite
// order would depend on both of the other regions.
func (m *Members) MoveVote(ctx context.Context, from, to string) error {
	if err := m.begin(ctx); err != nil {
		return err
	}
	defer m.end()
	if err := m.barrier(ctx); err != nil {
		return err
	}
	voters := VotersOf(m.raft)
	promote, demote := to != "" && !slices.Contains(voters, to), slices.Contains(voters, from)
	staying := slices.DeleteFunc(voters, func(v string) bool { return v == from })
	var err error
	switch {
	case promote && !mutantEarlyPromotion:
		err = m.allKeepUp(ctx, append(staying, to))
	case demote && to == "" && len(staying) > 0:
		err = m.allKeepUp(ctx, staying)
	case demote: // an interrupted move must end even if a voter is down
		err = m.survives(from)
	}
	if err != nil {
		return err
	}
	// A sole voter can hand over only after the promotion.
	if promote && (from != m.node || len(staying) == 0) {
		// A caller that gives up must not leave the extra voter behind. Raft resolves each
		// change by the time that the lease expires.
		if err := m.change(context.WithoutCancel(ctx), func() raft.Future {
			return m.raft.AddVoter(raft.ServerID(to), raft.ServerAddress(to), 0, changeTimeout)
		}); err != nil {
			return fmt.Errorf("let %s vote: %w", to, err)
		}
	}
	switch {
	case !demote:
		return nil
	case from != m.node:
		return m.change(ctx, func() raft.Future { return m.raft.DemoteVoter(raft.ServerID(from), 0, changeTimeout) })
	}
	if err := m.giveAway(ctx); err != nil {
		return err
	}
	return m.notLeader()
}

func (m *Members) allKeepUp(ctx context.Context, nodes []string) error {
	for _, node := range nodes {
		if node != m.node && (!m.Lists(node) || !m.keepsUp(ctx, node)) {
			return fmt.Errorf("%s is down or has not caught up with the log", node)
		}
	}
	return nil
}
