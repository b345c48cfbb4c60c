package gateway

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/wallet"
)

// BlockPlayer blocks a player, or a list of players, in all their wallets.
func (o *operators) BlockPlayer(ctx context.Context, req *edgereelv1.BlockPlayerRequest) (*edgereelv1.BlockPlayerResponse, error) {
	if len(req.GetPlayers()) > 0 {
		return o.blockList(ctx, req)
	}
	b, err := o.newBlocker(ctx)
	if err != nil {
		return nil, err
	}
	res, err := b.block(ctx, req.GetPlayer(), req)
	if err == nil && len(res.GetWallets()) == 0 {
		res.PlayersWithoutWallet = []string{req.GetPlayer()}
	}
	return res, err
}

// shardCaller sends a request to a shard's leader.
type shardCaller interface {
	routeTo(ctx context.Context, shard router.Shard, req, res proto.Message) error
	allShards() []router.Shard
}

func (o *operators) allShards() []router.Shard { return o.cfg.Router.Slots().Shards() }

// blocker changes a player's blocks. It sends every FindPlayerRequest through directory.
type blocker struct {
	*operators
	directory shardCaller
	layout    router.Directory
}

// newBlocker returns a blocker that calls the shards of the caller's player directory.
func (o *operators) newBlocker(ctx context.Context) (blocker, error) {
	layout, err := o.wholeDirectory(ctx)
	if err != nil {
		return blocker{}, err
	}
	return blocker{o, someShards{o, layout.Shards()}, layout}, nil
}

func (o blocker) block(ctx context.Context, player string, req *edgereelv1.BlockPlayerRequest) (*edgereelv1.BlockPlayerResponse, error) {
	return o.order(ctx, player, req.GetAllowUnknownPlayer() || req.GetSelfExclusion(), &edgereelv1.PlayerOrder{
		Key: req.GetKey(), Person: req.GetPerson(), Reason: req.GetReason(),
		Play: true, Deposits: !req.GetAllowDeposits(), Withdrawals: req.GetFreezeMoney(),
		Change: &edgereelv1.BlockChange{BlockId: req.GetBlockId(), UntilMs: req.GetUntilMs(), SelfExclusion: req.GetSelfExclusion()},
	})
}

// UnblockPlayer lifts a player's block.
func (o *operators) UnblockPlayer(ctx context.Context, req *edgereelv1.UnblockPlayerRequest) (*edgereelv1.UnblockPlayerResponse, error) {
	b, err := o.newBlocker(ctx)
	if err != nil {
		return nil, err
	}
	res, err := b.order(ctx, req.GetPlayer(), false, &edgereelv1.PlayerOrder{
		Key: req.GetKey(), Person: req.GetPerson(), Reason: req.GetReason(), Change: &edgereelv1.BlockChange{BlockId: req.GetBlockId()},
	})
	return &edgereelv1.UnblockPlayerResponse{Wallets: res.GetWallets(), Blocks: res.GetBlocks()}, err
}

// order places or lifts a block. One shard decides and numbers all such requests for a
// player, so that a delayed request cannot undo a later one. The others get a copy.
func (o blocker) order(ctx context.Context, player string, allowUnknown bool, order *edgereelv1.PlayerOrder) (*edgereelv1.BlockPlayerResponse, error) {
	if err := checkPlayer(player); err != nil {
		return nil, err
	}
	found, shards, errs := eachShard[edgereelv1.FindPlayerResponse](ctx, o.directory, &edgereelv1.FindPlayerRequest{Player: player})
	newest, incomplete := newestCopy(found, errs), partialFailure("", shards, errs)
	if newest == nil {
		return nil, incomplete
	}
	if incomplete == nil && len(walletsOf(found, errs)) == 0 && newest.GetBlocksNumber() == 0 {
		if err := checkUnknownPlayer(player, allowUnknown); err != nil {
			return nil, err
		}
	}
	at := o.decidingShard(shards, newest)
	home := shards[at]
	if errs[at] != nil {
		return nil, errs[at]
	}
	if err := o.catchUp(ctx, home, player, order, found[at], newest); err != nil {
		return nil, err
	}
	order.Unsigned = admitted(ctx).unsigned() && mayWeaken(order)
	decided := &edgereelv1.FindPlayerResponse{}
	if err := o.directory.routeTo(ctx, home, &edgereelv1.FindPlayerRequest{Player: player, Order: order}, decided); err != nil {
		if d := api.DetailOf(err); d.GetCode() == "signature_missing" && d.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED {
			return nil, unsignedLift()
		}
		// An interrupted call with another key may have lifted the block in only some shards.
		if code := wallet.Code(api.DetailOf(err).GetCode()); newest.GetBlocksNumber() != 0 && (code == wallet.CodeUnknownBlock || code == wallet.CodeSelfExcluded) {
			if _, _, left := o.enforce(ctx, home, player, repairOrder(order, newest), newest, nil); left != nil {
				return nil, left
			}
		}
		return nil, err
	}
	if order.Number = decided.GetNumber(); order.GetChange() != nil {
		order.Number, order.Copy = decided.GetBlocksNumber(), decided.GetBlocks()
	}
	wallets, later, err := o.enforce(ctx, home, player, order, newest, walletsOf(found, errs))
	if d := api.DetailOf(err); d.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE || isRedirect(err) {
		// The wallets' nodes could not repeat the whole call, so they are not named.
		err = api.Refuse("shards_left", "the order about player %q is stored, but has not reached every wallet (%s)", player, d.GetCode())
	}
	return &edgereelv1.BlockPlayerResponse{Wallets: wallets, Blocks: activeBlocks(cmp.Or(later, decided))}, err
}

// mayWeaken reports whether an order could remove a restriction, whatever blocks the player has
// when it commits. An independent block never replaces an ordinary one that is in force, but a
// block of ledger version 5 replaces the previous one.
func mayWeaken(order *edgereelv1.PlayerOrder) bool {
	return !order.GetPlay() || order.GetChange() == nil && (!order.GetDeposits() || !order.GetWithdrawals())
}

// unsignedLift explains the refusal to staff, who have no key to sign with.
func unsignedLift() error {
	return api.RefuseWithHint("signature_missing",
		"Ask someone with the brand's signing key to run `edgereel player unblock`. You can lift the player's other blocks by their ids.",
		"the brand requires a signature to lift or weaken a block that freezes money")
}

// decidingShard returns the index of the shard that numbers the changes to a player's blocks.
func (o blocker) decidingShard(shards []router.Shard, found *edgereelv1.FindPlayerResponse) int {
	home := o.layout.Of(int(found.GetSlot()))
	return slices.IndexFunc(shards, func(s router.Shard) bool { return s.ID == home.ID })
}

// catchUp gives the deciding shard the newest blocks, if a disaster recovery has cost it its last changes.
func (o blocker) catchUp(ctx context.Context, home router.Shard, player string, order *edgereelv1.PlayerOrder, own, newest *edgereelv1.FindPlayerResponse) error {
	if newest.GetBlocksNumber() <= own.GetBlocksNumber() {
		return nil
	}
	return o.directory.routeTo(ctx, home, &edgereelv1.FindPlayerRequest{Player: player, Order: repairOrder(order, newest)}, &edgereelv1.FindPlayerResponse{})
}

// checkUnknownPlayer keeps the block of a mistyped player ID from appearing to succeed.
func checkUnknownPlayer(player string, allowed bool) error {
	switch {
	case !allowed:
		return api.Refuse(string(leader.CodeUnknownPlayer), "player %q has no wallet; to block such a player, set allow_unknown_player (--allow-unknown-player)", player)
	case strings.TrimSpace(player) != player || strings.ContainsFunc(player, func(r rune) bool { return !unicode.IsPrint(r) }):
		return invalid("the player %q has leading or trailing whitespace, or a non-printable character", player)
	}
	return nil
}

// repairOrder copies a shard's records without using the request's idempotency key.
func repairOrder(request *edgereelv1.PlayerOrder, from *edgereelv1.FindPlayerResponse) *edgereelv1.PlayerOrder {
	return &edgereelv1.PlayerOrder{
		Key: "copy-" + strconv.FormatUint(from.GetBlocksNumber(), 10), Person: request.GetPerson(), Reason: "copied from another shard",
		Play: len(activeBlocks(from)) != 0, Number: from.GetBlocksNumber(), Copy: from.GetBlocks(),
	}
}

// newestCopy returns the response with the newest blocks, or nil if no shard responded.
func newestCopy(found []*edgereelv1.FindPlayerResponse, errs []error) (newest *edgereelv1.FindPlayerResponse) {
	for i, f := range found {
		if errs[i] == nil && (newest == nil || f.GetBlocksNumber() > newest.GetBlocksNumber()) {
			newest = f
		}
	}
	return newest
}

func activeBlocks(found *edgereelv1.FindPlayerResponse) []*edgereelv1.BlockRecord {
	return slices.DeleteFunc(slices.Clone(found.GetBlocks().GetRecords()), func(b *edgereelv1.BlockRecord) bool { return !b.GetActive() })
}

// enforce spreads a numbered order. A wallet or a shard drops it if it has a higher number. That is
// usually a concurrent order's, but it can also come from changes that the deciding shard has lost.
// That shard then adds the blocks that were not in its list before the order, and the result is
// spread instead. later is the deciding shard's list in either case, and otherwise nil.
func (o blocker) enforce(
	ctx context.Context, home router.Shard, player string, order *edgereelv1.PlayerOrder, before *edgereelv1.FindPlayerResponse, known []claimed,
) (wallets []*edgereelv1.BlockedWallet, later *edgereelv1.FindPlayerResponse, err error) {
	wallets, newer, err := o.spread(ctx, player, order, known)
	if err != nil || len(newer) == 0 || order.GetCopy() == nil || mutantDroppedBlock {
		return wallets, nil, err
	}
	ahead := newestCopy(newer, make([]error, len(newer)))
	unite := repairOrder(order, ahead)
	unite.Copy = &edgereelv1.BlockRecords{Records: slices.DeleteFunc(activeBlocks(ahead), func(b *edgereelv1.BlockRecord) bool {
		return slices.ContainsFunc(before.GetBlocks().GetRecords(), func(had *edgereelv1.BlockRecord) bool { return proto.Equal(had, b) })
	})}
	later = &edgereelv1.FindPlayerResponse{}
	err = o.routeTo(ctx, home, &edgereelv1.FindPlayerRequest{Player: player, Unite: unite}, later)
	if err != nil || later.GetBlocksNumber() < ahead.GetBlocksNumber() { // a leader of v0.8.0 only reads
		return nil, nil, api.Refuse("shards_left", "the order about player %q is stored, but shard %d has not confirmed that every wallet has it", player, home.ID)
	}
	if slices.ContainsFunc(newer, func(n *edgereelv1.FindPlayerResponse) bool { return n.GetBlocksNumber() != later.GetBlocksNumber() }) {
		// Whatever drops this copy has got its own from the deciding shard since.
		wallets, _, err = o.spread(ctx, player, repairOrder(order, later), known)
	}
	return wallets, later, err
}

// spread records a numbered order in every shard of the player directory, and applies it to each of
// the player's wallets. The known wallets get it meanwhile, and any others once the directory has
// listed them. If some shards are unreachable, it still updates the rest, and returns an error so
// that the caller retries. newer holds the copies that have a higher number than the order.
func (o blocker) spread(
	ctx context.Context, player string, order *edgereelv1.PlayerOrder, known []claimed,
) (_ []*edgereelv1.BlockedWallet, newer []*edgereelv1.FindPlayerResponse, _ error) {
	var first walletOrders
	var early sync.WaitGroup
	early.Go(func() { first = o.orderWallets(ctx, known, order) })
	found, shards, errs := eachShard[edgereelv1.FindPlayerResponse](ctx, o.directory, &edgereelv1.FindPlayerRequest{Player: player, Order: order})
	rest := o.orderWallets(ctx, slices.DeleteFunc(walletsOf(found, errs), func(w claimed) bool { return slices.Contains(known, w) }), order)
	early.Wait()
	what := "the order about player " + strconv.Quote(player)
	if err := partialFailure(what, slices.Concat(first.shards, rest.shards), slices.Concat(first.errs, rest.errs)); err != nil {
		return nil, nil, err
	}
	var wallets []*edgereelv1.BlockedWallet
	for _, w := range slices.Concat(first.blocked, rest.blocked) {
		wallets = append(wallets, &edgereelv1.BlockedWallet{Wallet: w.GetWallet(), Position: w.GetPosition(), Block: w.GetBlock(), SessionsEnded: w.GetSessionsEnded()})
		found = append(found, w.GetNewer())
	}
	newer = slices.DeleteFunc(found, func(f *edgereelv1.FindPlayerResponse) bool { return f.GetBlocksNumber() <= order.GetNumber() })
	return wallets, newer, partialFailure(what, shards, errs)
}

// walletOrders holds the result of an order in each of several wallets.
type walletOrders struct {
	blocked []*edgereelv1.BlockWalletResponse
	shards  []router.Shard
	errs    []error
}

func (o blocker) orderWallets(ctx context.Context, list []claimed, order *edgereelv1.PlayerOrder) walletOrders {
	r := walletOrders{make([]*edgereelv1.BlockWalletResponse, len(list)), make([]router.Shard, len(list)), make([]error, len(list))}
	var work sync.WaitGroup
	for i, w := range list {
		work.Go(func() {
			r.blocked[i] = &edgereelv1.BlockWalletResponse{}
			r.shards[i], r.errs[i] = o.routeToClaimed(ctx, w, &edgereelv1.BlockWalletRequest{Wallet: w.id, Order: order}, r.blocked[i])
		})
	}
	work.Wait()
	return r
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

// routeToClaimed sends a request that blocks or closes a wallet. If the wallet's ID has been
// assigned but the wallet is not open yet, it opens the wallet first. Otherwise it could be
// opened later, and escape the request.
func (o *operators) routeToClaimed(ctx context.Context, w claimed, ask, res proto.Message) (router.Shard, error) {
	id, err := wallet.ParseID(w.id)
	if err != nil {
		return router.Shard{}, invalid("%v", err)
	}
	shard := o.cfg.Router.Slots().Of(id.Slot())
	err = o.routeTo(ctx, shard, ask, res)
	if err == nil || api.DetailOf(err).GetCode() != string(wallet.CodeUnknownWallet) {
		return shard, err
	}
	open := &edgereelv1.OpenClaimedRequest{Wallet: w.id, Currency: w.currency}
	if err := o.routeTo(ctx, shard, open, &edgereelv1.OpenWalletResponse{}); err != nil {
		return shard, err
	}
	return shard, o.routeTo(ctx, shard, ask, res)
}
