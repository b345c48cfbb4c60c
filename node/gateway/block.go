package gateway

import (
	"context"
	"slices"
	"strconv"
	"sync"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/wallet"
)

// BlockPlayer blocks a player in all their wallets.
func (o *operators) BlockPlayer(ctx context.Context, req *edgereelv1.BlockPlayerRequest) (*edgereelv1.BlockPlayerResponse, error) {
	wallets, err := o.order(ctx, req.GetPlayer(), &edgereelv1.PlayerOrder{
		Key: req.GetKey(), Person: req.GetPerson(), Reason: req.GetReason(),
		Play: true, Deposits: !req.GetAllowDeposits(), Withdrawals: req.GetFreezeMoney(),
	})
	return &edgereelv1.BlockPlayerResponse{Wallets: wallets}, err
}

// UnblockPlayer lifts a player's block.
func (o *operators) UnblockPlayer(ctx context.Context, req *edgereelv1.UnblockPlayerRequest) (*edgereelv1.UnblockPlayerResponse, error) {
	wallets, err := o.order(ctx, req.GetPlayer(), &edgereelv1.PlayerOrder{Key: req.GetKey(), Person: req.GetPerson(), Reason: req.GetReason()})
	return &edgereelv1.UnblockPlayerResponse{Wallets: wallets}, err
}

// order blocks or unblocks a player. It records the request in every shard's player
// directory, and then applies it to each of the player's wallets. If some shards are
// unreachable, it still updates the rest, and returns an error so that the caller
// retries.
func (o *operators) order(ctx context.Context, player string, order *edgereelv1.PlayerOrder) ([]*edgereelv1.BlockedWallet, error) {
	err := checkPlayer(player)
	if err != nil {
		return nil, err
	}
	// Reject an unknown player. Otherwise, blocking a mistyped player ID would appear
	// to succeed.
	found, shards, errs := eachShard[edgereelv1.FindPlayerResponse](ctx, o, &edgereelv1.FindPlayerRequest{Player: player})
	if err := partialFailure("", shards, errs); err == nil && len(walletsOf(found, errs)) == 0 {
		return nil, leader.APIError(&wallet.Refusal{
			Effect: wallet.NotApplied, Code: leader.CodeUnknownPlayer, Detail: "player " + strconv.Quote(player) + " has no wallet",
		})
	}
	what := "the order about player " + strconv.Quote(player)
	if order.Number, err = o.number(ctx, found, shards, errs, &edgereelv1.FindPlayerRequest{Player: player, Order: order}); err != nil {
		return nil, err
	}
	found, shards, errs = eachShard[edgereelv1.FindPlayerResponse](ctx, o, &edgereelv1.FindPlayerRequest{Player: player, Order: order})
	list := walletsOf(found, errs)
	left := partialFailure(what, shards, errs)
	if len(list) == 0 {
		return nil, left
	}
	blocked, failed := make([]*edgereelv1.BlockedWallet, len(list)), make([]error, len(list))
	at := make([]router.Shard, len(list))
	var work sync.WaitGroup
	for i, w := range list {
		work.Go(func() {
			at[i], blocked[i], failed[i] = o.orderWallet(ctx, w, order)
		})
	}
	work.Wait()
	if err := partialFailure(what, at, failed); err != nil {
		return nil, err
	}
	return blocked, left
}

// number obtains a sequence number for a block or unblock request, so that a delayed
// request cannot undo a later one. All such requests for a player are numbered by one
// shard. Every FindPlayer response identifies that shard, so the first successful
// response is used.
func (o *operators) number(ctx context.Context, found []*edgereelv1.FindPlayerResponse, shards []router.Shard, errs []error, ask *edgereelv1.FindPlayerRequest) (uint64, error) {
	k := slices.Index(errs, nil)
	if k < 0 {
		return 0, partialFailure("", shards, errs)
	}
	noted := &edgereelv1.FindPlayerResponse{}
	err := o.routeTo(ctx, o.cfg.Router.Slots().Of(int(found[k].GetSlot())), ask, noted)
	return noted.GetNumber(), err
}

// claimed is a wallet ID that the player directory has assigned.
type claimed struct{ id, currency string }

func walletsOf(found []*edgereelv1.FindPlayerResponse, errs []error) (list []claimed) {
	for i, f := range found {
		if errs[i] != nil {
			continue
		}
		for k, id := range f.GetWallets() {
			list = append(list, claimed{id, f.GetCurrencies()[k]})
		}
	}
	return list
}

// orderWallet blocks or unblocks one wallet. If the wallet's ID has been assigned but
// the wallet is not open yet, orderWallet opens the wallet first. Otherwise it could
// be opened later without the block.
func (o *operators) orderWallet(ctx context.Context, w claimed, order *edgereelv1.PlayerOrder) (router.Shard, *edgereelv1.BlockedWallet, error) {
	id, err := wallet.ParseID(w.id)
	if err != nil {
		return router.Shard{}, nil, invalid("%v", err)
	}
	shard, res := o.cfg.Router.Slots().Of(id.Slot()), &edgereelv1.BlockedWallet{}
	ask := &edgereelv1.BlockWalletRequest{Wallet: w.id, Order: order}
	err = o.routeTo(ctx, shard, ask, res)
	if err == nil || api.DetailOf(err).GetCode() != string(wallet.CodeUnknownWallet) {
		return shard, res, err
	}
	open := &edgereelv1.OpenClaimedRequest{Wallet: w.id, Currency: w.currency}
	if err := o.routeTo(ctx, shard, open, &edgereelv1.OpenWalletResponse{}); err != nil {
		return shard, nil, err
	}
	return shard, res, o.routeTo(ctx, shard, ask, res)
}
