package node

import (
	"context"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

// Fatal ends the node as a replica that may not go on does.
func (n *Node) Fatal(err error) { n.fatal(err) }

// Registry, Releases and Blobs are the node's own, for tests that make releases
// without a studio and damage what is stored.
func (n *Node) Registry() *registry.Service { return n.registry }

func (n *Node) Releases() *releases.Service { return n.releases }

func (n *Node) Blobs() *blobs.Store { return n.blobs }

// GiveRegistryTo transfers leadership of the registry.
func (n *Node) GiveRegistryTo(ctx context.Context, voter string) error {
	return n.resignRegistry(ctx, voter)
}

// Builds is what this node's replica of a shard runs of a game.
func (n *Node) Builds(shard uint32, game string) (b wallet.GameBuilds) {
	n.replicas.Get(shard).Group.View(func(sh *wallet.Shard) { b, _ = sh.BuildsOf(game) })
	return b
}

// Pins reports whether this node's replica of a shard needs a module.
func (n *Node) Pins(shard uint32, digest wallet.Hash) (yes bool) {
	n.replicas.Get(shard).Group.View(func(sh *wallet.Shard) { yes = slices.Contains(sh.Pinned(), digest) })
	return yes
}

// ShortDisks is how many members say that their disk has little room left.
func (n *Node) ShortDisks() (count int) {
	for _, m := range n.gossip.Members() {
		if m.Short {
			count++
		}
	}
	return count
}

// RememberDifference stores a difference for the next start, as if this run had stopped with it.
func (n *Node) RememberDifference(shard uint32, d consensus.Difference) error {
	return n.manager.Update(shard, 0, func(st *replica.State) { st.Differs = &d })
}

// CatchesUp says whether a fresh copy of a shard is a member that has no vote yet.
func (n *Node) CatchesUp(shard uint32) bool {
	st, err := replica.ReadState(n.store, shard)
	return err == nil && st.Joins && !st.Renews && st.Member
}

// JackpotReports returns what this node would report to the registry's leader.
func (n *Node) JackpotReports() []wallet.JackpotReport { return n.jackpotReports() }

// ConfirmedPots returns the pots, and whether they are those of the registry's leader.
func (n *Node) ConfirmedPots(ctx context.Context) (registry.Pots, bool) { return n.pots.Confirmed(ctx) }

// AllowedVersion returns the ledger version that this node, as a shard's leader, gets for a voter.
func (n *Node) AllowedVersion(ctx context.Context, shard placement.Shard, voter string) (uint8, error) {
	return n.allowedVersion(shard)(ctx, voter)
}

// ReadDirectory sends a shard a call that commits nothing.
func (n *Node) ReadDirectory(ctx context.Context, shard uint32) error {
	call := leader.Call{Request: &edgereelv1.ReadDirectoryRequest{}}
	return n.router.Call(ctx, n.router.Slots().Shards()[shard-1], leader.ProcedureOf(call.Request), call, &edgereelv1.ReadDirectoryResponse{})
}

// OnClose adds a component that Close stops first.
func (n *Node) OnClose(stop func() error) { n.onClose("test", stop) }
