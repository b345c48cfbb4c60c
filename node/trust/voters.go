package trust

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/node/trust/keystore"
)

// edgeGrace is how long edges keep a voter's rights after a cluster has activated ledger
// version 6 by itself, which it does as soon as its voters are upgraded. The period is
// fixed, so that an edge gains nothing by claiming to run an earlier release.
const edgeGrace = 24 * time.Hour

// outdatedEdge describes an edge that does not forward its callers' tokens.
const outdatedEdge = "runs a release that cannot serve once edges are restricted: upgrade it"

// RestrictEdges ends the voters' trust in edges for good (PROTOCOL 34), and reports
// whether it has ended. It does nothing until ledger version 6 is active.
func (s *Service) RestrictEdges(ctx context.Context) (bool, error) {
	if s.Store.View().RestrictsEdges() || !s.Registry.State().AtLedger6() {
		return s.Store.View().RestrictsEdges(), nil
	}
	err := s.change(ctx, s.ownEvent("edges restricted", "all edges"), func(v *keystore.View, next *keystore.Record) error {
		next.EdgesRestricted = true
		s.addVoters(v, next)
		return nil
	})
	return err == nil, err
}

// restriction returns the job that restricts the edges of an upgraded cluster after
// edgeGrace, and warns until then of the edges that this would cut off.
func (s *Service) restriction() func(context.Context) error {
	var warned time.Time
	return func(ctx context.Context) error {
		v, now := s.Store.View(), s.Store.Now()
		if v.RestrictsEdges() || !s.Registry.Leads() || !s.Registry.State().AtLedger6() {
			return nil
		}
		deadlineMS := v.Record().RestrictEdgesAtMS
		if now.UnixMilli() < deadlineMS {
			if now.Sub(warned) >= warnEvery {
				warned = now
				s.warnOfOutdatedEdges(ctx, time.UnixMilli(deadlineMS))
			}
			return nil
		}
		if err := s.checkClock(s.askAll(ctx, s.RaftVoters(), question{})); err != nil {
			return err
		}
		if deadlineMS != 0 {
			_, err := s.RestrictEdges(ctx)
			return err
		}
		deadline := now.Add(edgeGrace)
		return s.change(ctx, s.ownEvent("edge restriction scheduled", deadline.UTC().Format(time.RFC3339)), func(_ *keystore.View, next *keystore.Record) error {
			if next.RestrictEdgesAtMS != 0 {
				return errOvertaken
			}
			next.RestrictEdgesAtMS = deadline.UnixMilli()
			return nil
		})
	}
}

func (s *Service) warnOfOutdatedEdges(ctx context.Context, deadline time.Time) {
	for _, st := range s.askLive(ctx) {
		if st.isOutdatedEdge() {
			s.Logger.Warn("an edge runs an earlier release, and voters will reject its calls after the deadline: upgrade it", "peer", st.node, "deadline", deadline.UTC())
		}
	}
}

func (st nodeAnswer) isOutdatedEdge() bool {
	return olderBuild(st.err) || st.err == nil && !st.Votes && !st.ForwardsTokens
}

// recordVoters adds the voters that joined under an earlier release, or without an
// invitation, to the trust record. Nodes outside their Raft groups learn of them there.
func (s *Service) recordVoters(ctx context.Context) error {
	missing := s.unrecordedVoters(s.Store.View())
	if len(missing) == 0 || !s.Registry.Leads() || !s.Registry.State().AtLedger6() {
		return nil
	}
	return s.change(ctx, s.ownEvent("voters recorded", strings.Join(missing, ", ")), func(v *keystore.View, next *keystore.Record) error {
		s.addVoters(v, next)
		return nil
	})
}

func (s *Service) addVoters(v *keystore.View, next *keystore.Record) {
	for _, node := range s.unrecordedVoters(v) {
		next.Voters[node] = true
	}
}

func (s *Service) unrecordedVoters(v *keystore.View) []string {
	return slices.DeleteFunc(s.RaftVoters(), func(node string) bool {
		_, known := v.Votes(node)
		return known
	})
}

// ownEvent returns the event for a change that this node makes of its own accord.
func (s *Service) ownEvent(action, about string) keystore.Event {
	return keystore.Event{By: "node " + s.Store.Config().Node, Action: action, About: about}
}
