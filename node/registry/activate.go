package registry

import (
	"context"
	"errors"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/wait"
)

// rulesEvery is how often the leader polls the members while the newest rules are not active.
const rulesEvery = time.Second

// Opening activates at least [MinRules] before a new leader is ready. It is the group's
// plain.Config.Opening. If a member has an older build, it gets the leadership instead, because it
// can still serve the registry.
func (s *Service) Opening(ctx context.Context) error {
	if !s.State().Replaying() {
		return nil
	}
	if err := s.awaitTime(ctx); err != nil {
		return err
	}
	older, err := s.activate(ctx)
	if !s.State().Replaying() {
		return nil
	}
	if older != "" {
		err = s.cfg.Group.ResignTo(older)
	}
	err = errors.Join(consensus.BelowFloor(older), err)
	s.cfg.Logger.Warn("the registry's leader is not ready", "error", err)
	return err
}

// raise activates the newest rules as soon as all members allow them.
func (s *Service) raise(ctx context.Context) {
	for !s.State().Activated() && wait.For(ctx, rulesEvery) {
		if !s.Leads() {
			continue
		}
		if _, err := s.activate(ctx); err != nil {
			s.cfg.Logger.Warn("cannot activate the newest registry rules; retrying", "error", err)
		}
	}
}

// activate commits an empty operation if the members allow newer rules. No other operation raises
// the rules. older is as in [consensus.VersionPoll.Run].
func (s *Service) activate(ctx context.Context) (older string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()
	if s.ownRules(ctx) <= s.State().rules {
		return "", nil
	}
	allowed, older := s.askMembers(ctx)
	// An operation during the poll may have changed what this node allows.
	rules := min(int(allowed), s.ownRules(ctx))
	if rules <= s.State().rules {
		return older, nil
	}
	id, err := s.NewID()
	if err != nil {
		return "", err
	}
	reason := "all voters know the newest rules"
	if rules == MinRules {
		reason = "a majority of the voters know the oldest supported rules"
	}
	_, _, err = s.commit(ctx, &Op{ID: id, Person: nodePrefix + s.cfg.Node, Reason: reason, Found: &Found{}}, rules)
	return "", err
}

func (s *Service) ownRules(ctx context.Context) int {
	rules, _ := s.cfg.Rules(ctx, s.cfg.Node) // an error allows no rules
	return int(rules)
}

func (s *Service) askMembers(ctx context.Context) (allowed uint8, older string) {
	ctx, cancel := context.WithTimeout(ctx, tryTimeout/3)
	defer cancel()
	return consensus.VersionPoll{
		Members: s.cfg.Members(), Voters: s.cfg.Group.Voters(), Floor: MinRules, Newest: newestRules,
		Ask: func(ctx context.Context, member string) (uint8, error) {
			rules, err := s.cfg.Rules(ctx, member)
			return uint8(min(rules, newestRules)), err
		},
	}.Run(ctx)
}
