package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

const (
	// longRoute is the round trip after a RouteChange.
	longRoute = 600 * time.Millisecond
	// clockCorrection is the step of ClocksBack.
	clockCorrection = 5 * time.Minute
	// smallestMTU is the least that a cluster needs.
	smallestMTU = 1280
)

// ordinaryKinds are the events that Fault.KeepUnsynced can add to another, in the order in which it
// numbers them.
var ordinaryKinds = []Kind{NewAddress, DeadLink, RouteChange, ClocksBack}

// ordinaryEvents injects one or two ordinary events, possibly with a region down. A quorum
// can talk afterwards, so it checks that every running voter serves every kind of call.
func (c *Cluster) ordinaryEvents(ctx context.Context, f Fault, target int) error {
	// The previous fault may have skipped this wait, and left a voter that cannot vote yet.
	if err := c.Recovered(ctx, c.limit()); err != nil {
		return err
	}
	if err := c.createVisitorBrand(ctx); err != nil {
		return err
	}
	kinds := slices.Compact([]Kind{f.Kind, ordinaryKinds[int(max(f.KeepUnsynced, 0))%len(ordinaryKinds)]})
	if f.Kind == SmallerMTU {
		c.network.SetMTU(smallestMTU)
		defer c.network.SetMTU(0)
	}
	if f.Kind == DNSOutage {
		heal, err := c.loseDNS(ctx, f.KeepUnsynced/24)
		defer heal()
		if err != nil {
			return err
		}
	}
	// The dead link leads to the region that is lost, because three voters would otherwise have no quorum.
	peer := c.neighbour(target)
	if slices.Contains(kinds, DeadLink) {
		c.both(c.members[target].Name, c.members[peer].Name, c.network.Cut)
		defer c.both(c.members[target].Name, c.members[peer].Name, c.network.Heal)
	}
	if slices.Contains(kinds, RouteChange) {
		route := longRoute
		if c.cfg.Heartbeat > 0 { // configured timeouts do not follow a route, so it must fit their lease
			route = min(route, c.cfg.Heartbeat*3/5)
		}
		defer c.degrade(func(p *simnet.Path) { p.Delay, p.Jitter = route/2, continents.Jitter }, target)()
	}
	if slices.Contains(kinds, ClocksBack) {
		for _, m := range c.members {
			m.clock.bend(-clockCorrection, 0)
			defer m.clock.bend(0, 0)
		}
	}
	if f.Persisted {
		wait.For(ctx, f.Hold*time.Duration(f.KeepUnsynced/4%3)/2) // the cluster may or may not have adapted
		c.Kill(f.KeepUnsynced, peer)
	}
	if slices.Contains(kinds, NewAddress) {
		c.Kill(f.KeepUnsynced, target)
		wait.For(ctx, restartAfter)
		staleFlows := f.KeepUnsynced/12%2 == 0
		heal, err := c.startAtNewAddress(ctx, target, staleFlows)
		defer heal()
		if err != nil {
			return err
		}
	}
	err := c.checkLiveness(ctx, f.Hold)
	if err != nil {
		err = fmt.Errorf("during %v: %w", kinds, err)
	}
	if f.Persisted {
		err = errors.Join(err, c.Start(ctx, peer))
	}
	return err
}
