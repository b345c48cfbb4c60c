package gateway

import (
	"context"
	"math/rand/v2"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/wallet"
)

// directoryOf locates an operator's player directory.
func (g *Gateway) directoryOf(ctx context.Context, operator string) (router.Directory, error) {
	area, err := g.cfg.Brands.AreaOf(ctx, operator)
	if err != nil {
		return router.Directory{}, err
	}
	return g.cfg.Router.Slots().Directory(area)
}

// callersDirectory is directoryOf for the caller's operator.
func (g *Gateway) callersDirectory(ctx context.Context) (router.Directory, error) {
	return g.directoryOf(ctx, admitted(ctx).principal.GetOperator())
}

// wholeDirectory is callersDirectory for a call that must reach every shard of the directory. A leader
// refuses an entry that belongs elsewhere, but it cannot tell that another shard was left out.
func (g *Gateway) wholeDirectory(ctx context.Context) (router.Directory, error) {
	if err := g.cfg.Brands.CheckAreaKnown(admitted(ctx).principal.GetOperator()); err != nil {
		return router.Directory{}, err
	}
	return g.callersDirectory(ctx)
}

// findEntry returns the digest of a player's directory entry, and the shard that holds it. The entry
// with the currency "" has the player's blocks.
func (g *Gateway) findEntry(ctx context.Context, player, currency string) (lookup [32]byte, _ router.Shard, _ error) {
	directory, err := g.callersDirectory(ctx)
	if err != nil {
		return lookup, router.Shard{}, err
	}
	lookup = g.cfg.Directory.Lookup(admitted(ctx).principal.GetOperator(), player, currency)
	return lookup, directory.Of(int(lookup[0])), nil
}

// awaitingProfile makes a shard's refusal retryable if the shard is only about to get the operator
// from the registry, as it is just after the founding.
func awaitingProfile(d router.Directory, err error) error {
	if d.InArea() && api.DetailOf(err).GetCode() == string(wallet.CodeUnknownOperator) {
		return api.Refuse("not_ready", "a shard has not stored the new operator yet")
	}
	return err
}

// anyHome returns a home region near a player directory.
func anyHome(d router.Directory) string {
	homes := d.Homes()
	return homes[rand.IntN(len(homes))] //nolint:gosec // it only spreads the load
}

// someShards is a shardCaller for a part of the cluster.
type someShards struct {
	*operators
	shards []router.Shard
}

func (s someShards) allShards() []router.Shard { return s.shards }
