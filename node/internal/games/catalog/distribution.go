package catalog

import (
	"context"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/internal/cluster/replica"
	"github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/internal/mesh/meshcall"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/wallet"
)

// Timeouts and poll interval for awaitModule.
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
	Now      func() time.Time
	// TablesActivated reports whether the cluster can no longer return to v0.3.0.
	TablesActivated func() bool
}

// awaitModule waits until a majority of the registry's voters can run a release. If
// only one node had the module, losing that node would make the game unplayable.
func (d Distribution) awaitModule(ctx context.Context, r *registry.Release) error {
	voters := d.Roster.RegistryVoters()
	lack := leader.Lack{Module: wallet.Hash(r.Module), MeterVersion: r.MeterVersion, FuelPerStep: r.FuelPerStep}
	until := d.Now().Add(distributionTimeout)
	for {
		has := d.playableAt(ctx, voters, lack)
		if has > len(voters)/2 {
			return nil
		}
		if !d.Now().Before(until) || ctx.Err() != nil {
			return api.Refuse("module_not_spread", "%d of %d nodes have the module of %s %s, but a majority is required", has, len(voters), r.Game, r.Version)
		}
		wait.For(ctx, distributionPoll)
	}
}

// playableAt counts the voters that have a module. A voter whose Edgereel version is
// too old to answer the query is assumed to have the module.
func (d Distribution) playableAt(ctx context.Context, voters []string, lack leader.Lack) int {
	ctx, cancel := context.WithTimeout(ctx, distributionCallTimeout)
	defer cancel()
	answers := make(chan bool, len(voters))
	var asking sync.WaitGroup
	for _, voter := range voters {
		if voter == d.Config.Node {
			answers <- d.Releases.Game(lack.Module) != nil
			continue
		}
		asking.Go(func() {
			has, err := d.Peers.Has(ctx, voter, lack)
			answers <- err == nil && has || meshcall.OlderBuild(err)
		})
	}
	asking.Wait()
	count := 0
	for range voters {
		if <-answers {
			count++
		}
	}
	return count
}
