package gateway

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/wallet"
)

// directoryTimeout is how long a read of the player directory waits for a shard's leader, if it
// can do without it. On a long route, it waits for two round trips.
const directoryTimeout = 500 * time.Millisecond

// freshness says how current a read of the player directory must be.
type freshness int

const (
	// anyReplica prefers this node's replica.
	anyReplica freshness = iota
	// leaderFirst uses this node's replica only if the leader does not respond, so that one
	// shard without a quorum does not stop the players of the others.
	leaderFirst
	// leaderOnly fails if the leader does not respond.
	leaderOnly
)

// callAsOperator sends a call that the gateway makes on its own behalf.
func (g *Gateway) callAsOperator(ctx context.Context, shard router.Shard, req, res proto.Message) error {
	by := &edgereelv1.Principal{Operator: admitted(ctx).principal.GetOperator()}
	return g.cfg.Router.Call(ctx, shard, leader.ProcedureOf(req), leader.Call{Principal: by, Request: req}, res)
}

func (g *Gateway) readDirectory(ctx context.Context, shard router.Shard, req *edgereelv1.ReadDirectoryRequest, fresh freshness) (*edgereelv1.ReadDirectoryResponse, error) {
	res, replica := &edgereelv1.ReadDirectoryResponse{}, g.cfg.Replica(shard.ID)
	if fresh == leaderOnly {
		replica = nil
	}
	if replica != nil || fresh == anyReplica {
		timeout := directoryTimeout
		if g.cfg.FarthestRTT != nil && (replica == nil || fresh == leaderFirst) {
			timeout = max(timeout, 2*g.cfg.FarthestRTT())
		}
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	if replica == nil {
		err := g.callAsOperator(ctx, shard, req, res)
		if err == nil {
			return res, nil
		}
		if isRedirect(err) {
			return nil, err
		}
		return nil, api.Refuse("unavailable", "the player directory in shard %d did not respond", shard.ID)
	}
	if fresh == anyReplica || g.callAsOperator(ctx, shard, req, res) != nil {
		replica.View(func(sh *wallet.Shard) { res = leader.ReadDirectory(sh, req) })
	}
	return res, nil
}

// playerWallets returns a player's wallets in all currencies. With an error, it still returns
// those in the shards that it could read.
func (g *Gateway) playerWallets(ctx context.Context, player string, fresh freshness) ([]string, error) {
	operator := admitted(ctx).principal.GetOperator()
	directory, err := g.directoryOf(ctx, operator)
	if err != nil {
		return nil, err
	}
	currencies, lookups := wallet.CurrencyCodes(), map[uint32][][]byte{}
	for _, added := range g.cfg.Brands.Registered(operator).Currencies() {
		currencies = append(currencies, added.Code)
	}
	for _, currency := range currencies {
		lookup := g.cfg.Directory.Lookup(operator, player, currency)
		shard := directory.Of(int(lookup[0])).ID
		lookups[shard] = append(lookups[shard], lookup[:])
	}
	shards := directory.Shards()
	found, errs := make([][]string, len(shards)), make([]error, len(shards))
	var work sync.WaitGroup
	for i, shard := range shards {
		if len(lookups[shard.ID]) != 0 {
			work.Go(func() {
				res, err := g.readDirectory(ctx, shard, &edgereelv1.ReadDirectoryRequest{Lookups: lookups[shard.ID]}, fresh)
				found[i], errs[i] = res.GetWallets(), err
			})
		}
	}
	work.Wait()
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(found...)))), cmp.Or(errs...)
}

// linkWallet makes a wallet share its limits with the player's other wallets, and reports
// whether there are any. A wallet does not know its player, so every call that names both does
// this. Only OpenWallet must find them all; the others catch up on older wallets.
func (g *Gateway) linkWallet(ctx context.Context, player, id string, fresh freshness) (bool, error) {
	if g.cfg.Directory == nil || g.cfg.Brands == nil {
		return false, nil
	}
	all, err := g.playerWallets(ctx, player, fresh)
	if err != nil && fresh == leaderFirst {
		return false, err
	}
	siblings := slices.DeleteFunc(all, func(other string) bool { return other == id })
	if len(siblings) == 0 {
		return false, nil
	}
	return true, g.route(ctx, &edgereelv1.LinkWalletsRequest{Wallet: id, Siblings: siblings}, &edgereelv1.LinkWalletsResponse{})
}

// linkOpened links a wallet that OpenWallet has opened, and adds its inherited limits to res.
func (g *Gateway) linkOpened(ctx context.Context, player string, res *edgereelv1.OpenWalletResponse) error {
	id := res.GetWallet().GetWallet()
	linked, err := g.linkWallet(ctx, player, id, leaderFirst)
	if linked && err == nil {
		found := &edgereelv1.OperatorGetWalletResponse{}
		err = g.route(ctx, &edgereelv1.OperatorGetWalletRequest{Wallet: id}, found)
		res.Wallet, res.Position = found.GetWallet(), found.GetPosition()
	}
	if err != nil {
		return api.Refuse("shards_left", "the wallet is open, but the limits of the player's other wallets could not be read (%s)", api.DetailOf(err).GetCode())
	}
	return nil
}
