package members

import (
	"context"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// Placer decides where votes may go, and keeps the recorded placement in step with
// membership changes.
type Placer interface {
	// CheckCandidate, CheckJoin and CheckRemoval refuse a change that would give one region
	// the quorum of a group. They also apply before a placement is recorded.
	CheckCandidate(ctx context.Context, c placement.Candidate) error
	CheckJoin(ctx context.Context, group uint32, node, replaces string) error
	CheckRemoval(ctx context.Context, group uint32, node string) error
	// Record stores the current voters as the placement, unless there is one already.
	Record(ctx context.Context) error
	// Joining is called before a node is added to a group, Joined once it votes, and Left
	// after its removal.
	Joining(ctx context.Context, group uint32, node string) error
	Joined(ctx context.Context, group uint32, node string) error
	Left(ctx context.Context, group uint32, node string) error
	// AddHost records an invited voter, and returns the groups in which it should vote.
	AddHost(ctx context.Context, node, replaces string) ([]uint32, error)
}

// CheckVoter returns an error unless a node may have replicas.
func (s *Service) CheckVoter(node string) error {
	if _, known := s.Roster.Gossip.Member(node); !known {
		return api.Refuse("unknown_node", "no node %q is known", node)
	}
	if s.Keys.View().Record().Decommissioned(node) { // this node may be about to learn of its return
		return api.Refuse("unavailable", "%s was decommissioned: add it again with `edgereel cluster join`", node)
	}
	if votes, known := s.Keys.View().Votes(node); known && !votes {
		return api.Refuse("invalid", "%s joined as an edge or is revoked: use `edgereel cluster invite --role voter`", node)
	}
	return nil
}

// place reports a membership change to the Placer, if a placement is recorded.
func (s *Service) place(ctx context.Context, report func(context.Context, uint32, string) error, group uint32, node string) error {
	if !s.Roster.Placement.Now().Recorded() {
		return nil
	}
	return report(ctx, group, node)
}
