package gateway

import (
	"cmp"
	"context"
	"sync"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// protection implements ProtectionService.
type protection struct{ *Gateway }

func (p protection) SetLimits(ctx context.Context, req *edgereelv1.SetLimitsRequest) (*edgereelv1.SetLimitsResponse, error) {
	res := &edgereelv1.SetLimitsResponse{}
	return res, p.route(ctx, req, res)
}

// ListBlocks needs every shard of the directory, because any of them may know a wallet of the player.
func (p protection) ListBlocks(ctx context.Context, req *edgereelv1.ListBlocksRequest) (*edgereelv1.ListBlocksResponse, error) {
	if err := checkPlayer(req.GetPlayer()); err != nil {
		return nil, err
	}
	directory, err := p.wholeDirectory(ctx)
	if err != nil {
		return nil, err
	}
	found, _, errs := eachShard[edgereelv1.FindPlayerResponse](ctx, someShards{&operators{p.Gateway}, directory.Shards()}, &edgereelv1.FindPlayerRequest{Player: req.GetPlayer()})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	res := &edgereelv1.ListBlocksResponse{Blocks: activeBlocks(newestCopy(found, errs))}
	for _, w := range walletsOf(found, errs) {
		res.Wallets = append(res.Wallets, w.id)
	}
	return res, nil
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
