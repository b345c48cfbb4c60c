package rebalance

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/voters"
	"github.com/edgereel/edgereel/wallet"
)

// FoundAreas completes the founding or the recovery of a cluster with areas, while this node leads
// the registry and until ctx is done. It records the placement, because without one every voter
// belongs in all shards. It also gives each founder that does not vote in the registry a copy of it.
func (s *Service) FoundAreas(ctx context.Context) {
	for warnAt := time.Now().Add(warnEvery); s.now().Areas != nil; {
		if err := s.foundAreas(ctx); err != nil && ctx.Err() == nil && time.Now().After(warnAt) {
			warnAt = time.Now().Add(warnEvery)
			s.Log.WarnContext(ctx, "the areas are not set up yet; retrying", "error", err)
		}
		pause := followEvery
		if !s.now().Recorded() {
			pause = stepEvery
		}
		if !wait.For(ctx, pause) {
			return
		}
	}
}

func (s *Service) foundAreas(ctx context.Context) (errs error) {
	if !s.roster.Registry.Leads() {
		return nil
	}
	p := s.current()
	for _, h := range p.Hosts {
		votes := slices.ContainsFunc(p.Shards, func(g placement.Shard) bool { return g.Votes(h.Node) })
		if !votes || s.roster.RegistryLog.Members().Lists(h.Node) || !s.Cluster.History.Up(h.Node) {
			continue
		}
		res, err := s.ask(ctx, h.Node, request{Op: opRecord})
		if res.HasRegistry {
			_, err = s.ask(ctx, s.node, request{Op: opAddNonVoter, Group: voters.Registry, Node: h.Node})
		}
		errs = errors.Join(errs, err)
	}
	if !p.Recorded() {
		errs = errors.Join(errs, s.Record(ctx))
	}
	return errs
}

// areasOf converts the areas of a goal.
func (s *Service) areasOf(ctx context.Context, asked []*edgereelv1.Area) (placement.Areas, error) {
	if len(asked) > 0 {
		s.roster.Registry.CatchUp(ctx)
		state := s.roster.Registry.State()
		if err := state.CheckRead(); err != nil {
			return nil, err
		}
		if err := state.CheckAreas(); err != nil {
			return nil, api.Refuse("not_activated", "%s", err)
		}
	}
	areas := placement.Areas{}
	for _, area := range asked {
		if len(area.GetRegions()) == 0 || len(areas)+len(area.GetRegions()) > wallet.Slots {
			return nil, api.Refuse("invalid", "each area needs regions, and a goal may name at most %d", wallet.Slots)
		}
		for _, region := range area.GetRegions() {
			if _, twice := areas[region]; twice {
				return nil, api.Refuse("invalid", "region %.64q is named twice", region)
			}
			areas[region] = area.GetName()
		}
	}
	return areas, nil
}
