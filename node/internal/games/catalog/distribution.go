package catalog

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/internal/cluster/replica"
	"github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/internal/mesh/meshcall"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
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
	Replicas *replica.Set
	Roster   Roster
	Peers    Peers
	Releases *releases.Service
	Blobs    *blobs.Store
	Now      func() time.Time
	// TablesActivated reports whether the cluster can no longer return to v0.3.0.
	TablesActivated func() bool
}

// awaitFiles waits until a majority of the registry's voters can run a release, or serve a
// revision. If only one node had the files, losing that node would make the game unplayable.
func (d Distribution) awaitFiles(ctx context.Context, r *registry.Release) error {
	what, has := "module", d.hasModule
	if r.Revises() != "" {
		what, has = "files", d.hasRevision
	}
	voters := d.Roster.RegistryVoters()
	until := d.Now().Add(distributionTimeout)
	for {
		count := countVoters(ctx, voters, func(ctx context.Context, voter string) bool { return has(ctx, voter, r) })
		if count > len(voters)/2 {
			return nil
		}
		if !d.Now().Before(until) || ctx.Err() != nil {
			return api.Refuse("module_not_spread", "%d of %d nodes have the %s of %s %s, but a majority is required", count, len(voters), what, r.Game, r.Version)
		}
		wait.For(ctx, distributionPoll)
	}
}

// hasModule assumes that a voter has the module if it is too old to answer the query.
func (d Distribution) hasModule(ctx context.Context, voter string, r *registry.Release) bool {
	if voter == d.Config.Node {
		return d.Releases.Game(r.Module) != nil
	}
	has, err := d.Peers.Has(ctx, voter, leader.Lack{Module: wallet.Hash(r.Module), MeterVersion: r.MeterVersion, FuelPerStep: r.FuelPerStep})
	return err == nil && has || meshcall.OlderBuild(err)
}

// countVoters asks all voters at once, and counts those for which has returns true. It stops at
// a majority, so that a region that is down delays nothing.
func countVoters(ctx context.Context, voters []string, has func(ctx context.Context, voter string) bool) int {
	ctx, cancel := context.WithTimeout(ctx, distributionCallTimeout)
	defer cancel()
	var count atomic.Int32
	var asking sync.WaitGroup
	for _, voter := range voters {
		asking.Go(func() {
			if has(ctx, voter) && int(count.Add(1)) > len(voters)/2 {
				cancel()
			}
		})
	}
	asking.Wait()
	return int(count.Load())
}
