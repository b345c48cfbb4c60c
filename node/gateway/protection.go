package gateway

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// protection implements ProtectionService.
type protection struct{ *Gateway }

func (p protection) SetLimits(ctx context.Context, req *edgereelv1.SetLimitsRequest) (*edgereelv1.SetLimitsResponse, error) {
	res := &edgereelv1.SetLimitsResponse{}
	return res, p.route(ctx, req, res)
}

// ListBlocks needs every shard of the directory, because any of them may know a wallet of the player.
func (p protection) ListBlocks(ctx context.Context, req *edgereelv1.ListBlocksRequest) (*edgereelv1.ListBlocksResponse, error) {
	switch err := checkPlayer(req.GetPlayer()); {
	case req.GetWallet() != "" && req.GetPlayer() != "":
		return nil, invalid("set either wallet or player")
	case req.GetWallet() == "" && err != nil:
		return nil, err
	}
	directory, err := p.wholeDirectory(ctx)
	if err != nil {
		return nil, err
	}
	shards := someShards{&operators{p.Gateway}, directory.Shards()}
	if req.GetWallet() != "" {
		return blocksOfOwner(ctx, shards, req.GetWallet())
	}
	return blocksOfPlayer(ctx, shards, req.GetPlayer())
}

func blocksOfPlayer(ctx context.Context, directory someShards, player string) (*edgereelv1.ListBlocksResponse, error) {
	found, _, errs := eachShard[edgereelv1.FindPlayerResponse](ctx, directory, &edgereelv1.FindPlayerRequest{Player: player})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	res := &edgereelv1.ListBlocksResponse{Player: player, Blocks: activeBlocks(newestCopy(found, errs))}
	for _, w := range walletsOf(found, errs) {
		res.Wallets = append(res.Wallets, w.id)
	}
	return res, nil
}

func blocksOfOwner(ctx context.Context, directory someShards, text string) (*edgereelv1.ListBlocksResponse, error) {
	id, err := wallet.ParseID(text)
	if err != nil {
		return nil, invalid("%s", err)
	}
	found, _, errs := eachShard[edgereelv1.FindOwnerResponse](ctx, directory, &edgereelv1.FindOwnerRequest{WalletId: id[:]})
	for i, owner := range found {
		if errs[i] != nil || owner.GetPlayer() == "" {
			continue
		}
		if res, err := blocksOfPlayer(ctx, directory, owner.GetPlayer()); err != nil || slices.Contains(res.GetWallets(), id.String()) {
			return res, err
		}
	}
	return nil, cmp.Or[error](cmp.Or(errs...), api.RefuseWithHint("unknown_player", "Check the wallet's id.", "none of your players has the wallet %s; its player may have been erased", id))
}

// SignOut updates the wallets that it can reach, even if it then fails because of the others.
func (p protection) SignOut(ctx context.Context, req *edgereelv1.SignOutRequest) (*edgereelv1.SignOutResponse, error) {
	switch err := checkPlayer(req.GetPlayer()); {
	case req.GetWallet() != "" && req.GetPlayer() != "":
		return nil, invalid("set either wallet or player")
	case req.GetWallet() == "" && err != nil:
		return nil, err
	case req.GetKey() == "" || len(req.GetKey()) > 64 || len(req.GetReason()) > 256:
		return nil, invalid("key must have 1 to 64 bytes, and reason at most 256")
	case p.cfg.Directory == nil:
		return nil, absent("the directory of players")
	case req.GetWallet() != "":
		ask := &edgereelv1.SignOutWalletRequest{Wallet: req.GetWallet(), Key: req.GetKey(), Reason: req.GetReason()}
		return &edgereelv1.SignOutResponse{Wallets: []string{req.GetWallet()}}, p.route(ctx, ask, &edgereelv1.SignOutResponse{})
	}
	wallets, incomplete := p.playerWallets(ctx, req.GetPlayer(), leaderFirst)
	if len(wallets) == 0 && incomplete == nil { // a stale replica cannot prove that there is no wallet
		wallets, incomplete = p.playerWallets(ctx, req.GetPlayer(), leaderOnly)
	}
	errs := make([]error, len(wallets))
	var work sync.WaitGroup
	for i, id := range wallets {
		work.Go(func() {
			errs[i] = ignoreUnopened(p.route(ctx, &edgereelv1.SignOutWalletRequest{Wallet: id, Key: req.GetKey(), Reason: req.GetReason()}, &edgereelv1.SignOutResponse{}))
		})
	}
	work.Wait()
	err := cmp.Or(cmp.Or(errs...), incomplete)
	if err != nil && (len(wallets) > 1 || incomplete != nil) {
		return nil, api.Refuse("shards_left", "the player may not be signed out of all wallets yet (%s)", api.DetailOf(err).GetCode())
	}
	return &edgereelv1.SignOutResponse{Wallets: wallets}, err
}
