package node

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/cluster/settingsync"
	"github.com/edgereel/edgereel/node/releases/catalog"
	"github.com/edgereel/edgereel/node/releases/review"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/wallet"
)

const profilesTimeout = time.Second

// startBrands starts copying the profiles of operators and the approval policy from the registry
// to the shards.
func (n *Node) startBrands() *brands.Store {
	store := &brands.Store{
		Cluster: n.cfg.Cluster, IsCopy: n.isCopy, AreaEpoch: n.fence.AreaEpoch, Node: n.cfg.Node, Registry: n.registry, InShards: n.profilesInShards, Configured: n.cfg.Operators, Now: n.clock.Now,
		MaxStakeMinor: n.cfg.Limits.MaxStakeMinor, Stakes: catalog.StakeLimits(n.cfg.Limits), Returns: n.bestReturns(),
		RecountPots: n.pots.Recount, InReplicas: n.profileInReplicas, Placement: n.newestPlacement, FrontEnds: n.frontEnds,
		AwaitPinned: n.distribution().AwaitPinned, AwaitsGames: n.AwaitsGames,
	}
	if n.registryLog != nil {
		n.runUntilClose("operators with areas", func(ctx context.Context) { store.CreateConfigured(ctx, n.registry.Leads, n.profileInAllShards, n.log) })
	}
	reconciler := settingsync.Reconciler{Node: n.cfg.Node, Registry: n.registry.Changed, ByToken: n.approvals().ByToken, Overtake: store.Overtake, Log: n.log}
	n.forEachReplica("shard settings", func(ctx context.Context, r *replica.Replica) { reconciler.Run(ctx, r.Group) })
	n.runUntilClose("blocks for other areas", func(ctx context.Context) { n.shardSettings().DeliverOwedBlocks(ctx, n.cfg.Data, n.log) })
	return store
}

func (n *Node) runsAdapter(game string, module wallet.Hash) (bool, error) {
	return n.frontEnds.RunsAdapter(n.registry.State(), game, module)
}

func (n *Node) bestReturns() brands.Returns {
	return (&review.BestPlay{Blobs: n.blobs, Fetch: n.releases.Ensure}).Returns
}

// profilesInShards reads the local replicas. A voter without any asks the leaders.
func (n *Node) profilesInShards(ctx context.Context) (profiles []wallet.Operator) {
	local := n.servingReplicas()
	for _, r := range local {
		r.Group.View(func(sh *wallet.Shard) { profiles = append(profiles, sh.OperatorProfiles()...) })
	}
	if len(local) > 0 || n.relay.IsEdge() {
		return profiles
	}
	ctx, cancel := context.WithTimeout(ctx, profilesTimeout)
	defer cancel()
	all, _ := n.shardSettings().Read(ctx) // every shard has every operator, so one response is enough
	for _, settings := range all {
		for _, profile := range settings.Operators {
			profiles = append(profiles, *profile)
		}
	}
	return profiles
}

func (n *Node) profileInReplicas(operator string) (profile *wallet.Operator) {
	for _, r := range n.replicas.All() {
		r.Group.View(func(sh *wallet.Shard) {
			if held, known := sh.OperatorProfile(operator); known {
				profile = &held
			}
		})
		if profile != nil {
			break
		}
	}
	return profile
}

// profileInAllShards returns nil only if every shard's leader lacks the operator.
func (n *Node) profileInAllShards(ctx context.Context, operator string) (*wallet.Operator, error) {
	return n.shardSettings().Profile(ctx, operator)
}

func (n *Node) shardSettings() settingsync.Service {
	return settingsync.Service{
		Node: n.cfg.Node, Replicas: n.replicas, Shards: n.shardIDs, LeaderOf: n.roster.LeaderOf, Mesh: n.rpc,
		Count: func() int { return len(n.registry.State().Games()) + len(n.registry.State().Operators()) },
	}
}
