package node

import (
	"context"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/internal/meshcall"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/wallet"
)

// Times of looking whether a module has spread.
const (
	spreadWait  = 5 * time.Second
	spreadEvery = 250 * time.Millisecond
	spreadAsk   = time.Second
)

// spread finds out whether enough nodes can play a module.
type spread struct {
	roster   *roster
	peers    *peers
	releases *releases.Service
	now      func() time.Time
}

// awaitModule waits until a majority of the registry's voters can play a release. One that
// only a single node has would be gone for everybody with that node.
func (sp spread) awaitModule(ctx context.Context, r *registry.Release) error {
	voters := sp.roster.registryVoters()
	lack := leader.Lack{Module: wallet.Hash(r.Module), MeterVersion: r.MeterVersion, FuelPerStep: r.FuelPerStep}
	until := sp.now().Add(spreadWait)
	for {
		has := sp.playableAt(ctx, voters, lack)
		if has > len(voters)/2 {
			return nil
		}
		if !sp.now().Before(until) || ctx.Err() != nil {
			return api.Refuse("module_not_spread", "%d of %d nodes have the module of %s %s, and a majority has to", has, len(voters), r.Game, r.Version)
		}
		wait.For(ctx, spreadEvery)
	}
}

// playableAt counts the voters that have a module. One of a build that does not know
// the question may have it.
func (sp spread) playableAt(ctx context.Context, voters []string, lack leader.Lack) int {
	ctx, cancel := context.WithTimeout(ctx, spreadAsk)
	defer cancel()
	answers := make(chan bool, len(voters))
	var asking sync.WaitGroup
	for _, voter := range voters {
		if voter == sp.roster.cfg.Node {
			answers <- sp.releases.Game(lack.Module) != nil
			continue
		}
		asking.Go(func() {
			has, err := sp.peers.has(ctx, voter, lack)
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
