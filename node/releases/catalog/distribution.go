package catalog

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

// Timeouts and poll interval for awaitFiles.
const (
	distributionTimeout     = 5 * time.Second
	distributionPoll        = 250 * time.Millisecond
	distributionCallTimeout = time.Second
)

// Distribution checks that enough nodes can run a module.
type Distribution struct {
	Config   *config.Config
	Roster   Roster
	Peers    Peers
	Releases *releases.Service
	Blobs    *blobs.Store
	Now      func() time.Time
	// Placement returns the current placement.
	Placement func() *placement.Placement
}

// awaitFiles waits until a majority of the registry's voters can run a release, or serve a
// revision. If only one node had the files, losing that node would make the game unplayable. The
// same goes for an area without them that is then cut off, so it waits for each connected area too.
func (d Distribution) awaitFiles(ctx context.Context, r *registry.Release) error {
	until := d.Now().Add(distributionTimeout)
	for {
		wanted := d.wantedCopies(r)
		var asking sync.WaitGroup
		for _, c := range wanted {
			asking.Go(func() {
				c.found = countVoters(ctx, c.voters, c.needed, func(ctx context.Context, voter string) bool { return c.has(ctx, voter, r) })
			})
		}
		asking.Wait()
		short := slices.IndexFunc(wanted, func(c *copies) bool { return c.found < c.needed })
		if short < 0 {
			return nil
		}
		if c := wanted[short]; !d.Now().Before(until) || ctx.Err() != nil {
			return api.Refuse("module_not_spread", "%d of %d %s have the %s of %s %s, but %d must", c.found, len(c.voters), c.name, c.what, r.Game, r.Version, c.needed)
		}
		wait.For(ctx, distributionPoll)
	}
}

// copies counts the voters of a set that have a release's files.
type copies struct {
	name, what    string
	has           func(ctx context.Context, voter string, r *registry.Release) bool
	voters        []string
	needed, found int
}

// wantedCopies asks for a majority of the registry's voters, and for half of the live voters of each
// area in which this node sees the quorum of a shard. Other areas fetch the files when they return.
func (d Distribution) wantedCopies(r *registry.Release) []*copies {
	what, has := "module", d.hasModule
	if r.Revises() != "" {
		what, has = "files", d.hasSignedFiles
	}
	voters := d.Roster.RegistryVoters()
	wanted := []*copies{{name: "nodes", what: what, has: has, voters: voters, needed: len(voters)/2 + 1}}
	if r.Revises() == "" && !r.FrontEnd.IsZero() { // an area that is cut off cannot fetch it later
		what, has = "files", d.hasModuleAndFiles
	}
	p, alive := d.Placement(), append(d.Roster.AlivePeers(), d.Config.Node)
	for _, area := range p.Areas.Names() {
		var serving []string
		for _, shard := range p.ShardsIn(area) {
			all := p.Group(shard).Voters
			if live := slices.DeleteFunc(slices.Clone(all), func(node string) bool { return !slices.Contains(alive, node) }); 2*len(live) > len(all) {
				serving = append(serving, live...)
			}
		}
		serving = slices.Compact(slices.Sorted(slices.Values(serving)))
		wanted = append(wanted, &copies{name: "live voters of area " + area, what: what, has: has, voters: serving, needed: (len(serving) + 1) / 2})
	}
	return wanted
}

func (d Distribution) hasModule(ctx context.Context, voter string, r *registry.Release) bool {
	if voter == d.Config.Node {
		return d.Releases.Game(r.Module) != nil
	}
	has, err := d.Peers.Has(ctx, voter, leader.Lack{Module: wallet.Hash(r.Module), MeterVersion: r.MeterVersion, FuelPerStep: r.FuelPerStep})
	return err == nil && has
}

func (d Distribution) hasModuleAndFiles(ctx context.Context, voter string, r *registry.Release) bool {
	return d.hasModule(ctx, voter, r) && d.hasSignedFiles(ctx, voter, r)
}

// countVoters asks all voters at once, and counts those for which has returns true. It stops at
// the needed number, so that a region that is down delays nothing.
func countVoters(ctx context.Context, voters []string, needed int, has func(ctx context.Context, voter string) bool) int {
	ctx, cancel := context.WithTimeout(ctx, distributionCallTimeout)
	defer cancel()
	var count atomic.Int32
	var asking sync.WaitGroup
	for _, voter := range voters {
		asking.Go(func() {
			if has(ctx, voter) && int(count.Add(1)) >= needed {
				cancel()
			}
		})
	}
	asking.Wait()
	return int(count.Load())
}
