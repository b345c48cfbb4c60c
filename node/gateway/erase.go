package gateway

import (
	"cmp"
	"context"
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/wallet"
)

// ErasePlayer removes the link between a player and their wallets (PROTOCOL 52). Every step is
// idempotent, and the directory entries go last, so a retry finds whatever is left to do.
func (p protection) ErasePlayer(ctx context.Context, req *edgereelv1.ErasePlayerRequest) (*edgereelv1.ErasePlayerResponse, error) {
	if err := checkPlayer(req.GetPlayer()); err != nil {
		return nil, err
	}
	b, err := (&operators{p.Gateway}).newBlocker(ctx)
	if err != nil {
		return nil, err
	}
	e := &erasure{blocker: b, req: req}
	var errs []error
	e.found, e.shards, errs = eachShard[edgereelv1.FindPlayerResponse](ctx, e.operators, &edgereelv1.FindPlayerRequest{Player: req.GetPlayer()})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	e.wallets, e.blocks = walletsOf(e.found, errs), newestCopy(e.found, errs)
	ids := make([]wallet.ID, len(e.wallets))
	for i, w := range e.wallets {
		ids[i], _ = wallet.ParseID(w.id) // a shard has returned it
	}
	if p.cfg.Retention != nil && len(ids) > 0 {
		if err := p.cfg.Retention.CheckErasure(ctx, admitted(ctx).principal.GetOperator(), ids); err != nil {
			return nil, err
		}
	}
	if err := e.closeWallets(ctx, true); err != nil {
		return nil, err
	}
	// A repeated erasure has nothing left to do, and its approval may have ended with a restore.
	if isRepeat := req.GetApproval() != "" && len(e.wallets) == 0 && !slices.ContainsFunc(e.found, hasReasons); !isRepeat {
		if err := e.carryOut(ctx); err != nil {
			return nil, err
		}
	}
	res := &edgereelv1.ErasePlayerResponse{Blocks: activeBlocks(e.blocks), Remains: p.remains(ids, e.blocks.GetBlocksNumber() != 0)}
	for _, w := range e.wallets {
		res.Wallets = append(res.Wallets, w.id)
	}
	return res, nil
}

func hasReasons(found *edgereelv1.FindPlayerResponse) bool {
	return slices.ContainsFunc(found.GetBlocks().GetRecords(), func(b *edgereelv1.BlockRecord) bool {
		return b.GetReason() != "" || b.GetBlockId() == wallet.LegacyBlockID
	})
}

// erasure is the state of one ErasePlayer call.
type erasure struct {
	blocker

	req *edgereelv1.ErasePlayerRequest
	// found has the directory entries that each of shards had at the start.
	found   []*edgereelv1.FindPlayerResponse
	shards  []router.Shard
	wallets []claimed
	// blocks is the response with the player's newest blocks.
	blocks *edgereelv1.FindPlayerResponse
}

func (e *erasure) carryOut(ctx context.Context) error {
	err := e.closeWallets(ctx, false)
	if err == nil {
		if err = e.eraseReasons(ctx); err != nil && len(e.wallets) == 0 {
			return err // it was the only step, and states its own effect
		}
	}
	if err == nil {
		err = e.unlinkWallets(ctx)
	}
	if err != nil {
		return api.Refuse("shards_left", "the erasure is incomplete, and wallets may be closed already (%s)", api.DetailOf(err).GetCode())
	}
	return nil
}

func (e *erasure) closeWallets(ctx context.Context, checkOnly bool) error {
	for _, w := range e.wallets {
		ask := &edgereelv1.CloseWalletRequest{Wallet: w.id, Erasure: e.req, CheckOnly: checkOnly}
		if _, err := e.routeToClaimed(ctx, w, ask, &edgereelv1.CloseWalletResponse{}); err != nil {
			return err
		}
	}
	return nil
}

// eraseReasons changes the player's blocks like a block or an unblock does.
func (e *erasure) eraseReasons(ctx context.Context) error {
	player, order := e.req.GetPlayer(), &edgereelv1.PlayerOrder{Person: "erasure"}
	at := e.decidingShard(e.shards, e.blocks)
	if err := e.catchUp(ctx, e.shards[at], player, order, e.found[at], e.blocks); err != nil {
		return err
	}
	e.blocks = &edgereelv1.FindPlayerResponse{}
	if err := e.routeTo(ctx, e.shards[at], &edgereelv1.EraseReasonsRequest{Erasure: e.req}, e.blocks); err != nil || e.blocks.GetBlocksNumber() == 0 {
		return err
	}
	// A restore, a recovery or an added shard also copies blocks to shards outside the directory.
	holders := e.layout.Shards()
	for i, shard := range e.shards {
		if e.found[i].GetBlocksNumber() != 0 && !slices.ContainsFunc(holders, func(s router.Shard) bool { return s.ID == shard.ID }) {
			holders = append(holders, shard)
		}
	}
	e.directory = someShards{e.operators, holders}
	_, _, err := e.spread(ctx, player, repairOrder(order, e.blocks), nil)
	return err
}

func (e *erasure) unlinkWallets(ctx context.Context) error {
	for i, f := range e.found {
		for k, id := range f.GetWallets() {
			ask := &edgereelv1.UnlinkWalletRequest{Wallet: id, Player: e.req.GetPlayer(), Currency: f.GetCurrencies()[k]}
			if err := e.routeTo(ctx, e.shards[i], ask, &edgereelv1.UnlinkWalletResponse{}); err != nil {
				return err
			}
		}
	}
	return nil
}
