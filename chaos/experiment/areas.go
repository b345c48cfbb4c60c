package experiment

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/chaos/load"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
)

// splitByArea puts players in the area of their wallet, unless the scenario gives them a region. They
// would otherwise be close to the nodes of every continent, and start their calls on the wrong one.
func splitByArea(s *scenario.Scenario, all load.Config, shardOf func(load.Seat) uint32) (parts []load.Config) {
	t := s.Target
	if len(t.Areas) == 0 || s.Load.Region != "" {
		return []load.Config{all}
	}
	seats := map[string][]load.Seat{}
	for _, seat := range all.Seats {
		area := t.AreaOf(t.Regions[(int(shardOf(seat))+len(t.Regions)-1)%len(t.Regions)])
		seats[area] = append(seats[area], seat)
	}
	for _, area := range slices.Sorted(maps.Keys(seats)) {
		part := all
		part.Seats, part.Seed = seats[area], all.Seed+uint64(len(parts))<<32
		part.Client.Nodes = slices.DeleteFunc(slices.Clone(all.Client.Nodes), func(n client.Node) bool { return t.AreaOf(n.Region) != area })
		parts = append(parts, part)
	}
	return parts
}

// playAll runs several loads at once, each with its own client.
func playAll(ctx context.Context, loads []load.Config) error {
	errs := make([]error, len(loads))
	var all sync.WaitGroup
	for i, cfg := range loads {
		all.Go(func() { errs[i] = usual(ctx, cfg) })
	}
	all.Wait()
	return errors.Join(errs...)
}
