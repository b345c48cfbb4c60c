package feed

import (
	"cmp"
	"slices"
	"strconv"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// addBlockDecision describes a change in the player directory, which happens once for a player with
// any number of wallets. The journal does not say who the player is, so that they can be erased.
func addBlockDecision(e *edgereelv1.FeedEvent, o *wallet.Block) {
	if o.Change == nil {
		return
	}
	e.Operator = o.TokenOperator()
	e.Details = map[string]string{}
	if o.Blocked == 0 {
		e.Kind = "block_lifted"
		addLifted(e, o.Change)
		return
	}
	e.Kind = "block_placed"
	addPlaced(e, wallet.BlockRecord{
		ID: placedID(o), Blocked: o.Blocked, UntilMS: o.Change.UntilMS, SelfExclusion: o.Change.SelfExclusion,
	})
}

// addBlocks describes the blocks that are in force after the operation. Lifting one of several
// is not an "unblock", because a consumer would take that to mean that the player may play.
func addBlocks(e *edgereelv1.FeedEvent, o *wallet.Block) {
	blocked, untilMS := o.Blocked, int64(0)
	e.Details = map[string]string{}
	if o.Copy != nil {
		atMS := e.GetTimeMs()
		if o.Blocked != 0 && o.Change != nil && o.Change.UntilMS != 0 {
			atMS = min(atMS, o.Change.UntilMS-1) // shard time can be ahead of the clocks, which blocks follow
		}
		blocked, untilMS = o.Copy.Blocked(atMS), expiryMS(*o.Copy)
		addSelfExclusion(e, *o.Copy, atMS)
		addCopiedChange(e, o)
	}
	e.Details["blocks_play"] = strconv.FormatBool(blocked&wallet.BlockedPlay != 0)
	e.Details["blocks_deposit"] = strconv.FormatBool(blocked&wallet.BlockedDeposit != 0)
	e.Details["blocks_withdraw"] = strconv.FormatBool(blocked&wallet.BlockedWithdraw != 0)
	if blocked == 0 {
		e.Kind = "unblock"
	} else if untilMS != 0 {
		e.Details["until_ms"] = strconv.FormatInt(untilMS, 10)
	}
}

func addSelfExclusion(e *edgereelv1.FeedEvent, blocks wallet.BlockRecords, atMS int64) {
	isExcluded, untilMS := blocks.Term(atMS)
	e.Details["self_excluded"] = strconv.FormatBool(isExcluded)
	if isExcluded && untilMS != 0 {
		e.Details["self_excluded_until_ms"] = strconv.FormatInt(untilMS, 10)
	}
}

// addCopiedChange names the block that a wallet's event is about. Its terms come from the copy,
// because a request cannot shorten a self-exclusion.
func addCopiedChange(e *edgereelv1.FeedEvent, o *wallet.Block) {
	if o.Change == nil { // a restore or a repair copies blocks without a request
		return
	}
	if o.Blocked == 0 {
		addLifted(e, o.Change)
		return
	}
	if i := slices.IndexFunc(*o.Copy, func(b wallet.BlockRecord) bool { return b.ID == placedID(o) }); i >= 0 {
		addPlaced(e, (*o.Copy)[i])
	}
}

func placedID(o *wallet.Block) string { return cmp.Or(o.Change.ID, o.Key) }

func addPlaced(e *edgereelv1.FeedEvent, b wallet.BlockRecord) {
	e.Details["block_id"] = b.ID
	e.Details["block_kind"] = blockKind(b)
	if b.UntilMS != 0 {
		e.Details["block_until_ms"] = strconv.FormatInt(b.UntilMS, 10)
	}
}

func addLifted(e *edgereelv1.FeedEvent, change *wallet.BlockChange) {
	if change.ID != "" {
		e.Details["lifted_block_id"] = change.ID
	}
}

func blockKind(b wallet.BlockRecord) string {
	switch {
	case b.SelfExclusion:
		return "self_exclusion"
	case b.Blocked&wallet.BlockedWithdraw != 0:
		return "money_freeze"
	}
	return "block"
}

// expiryMS returns when the last of the blocks expires, or 0 if one has to be lifted.
func expiryMS(blocks wallet.BlockRecords) (ms int64) {
	for _, b := range blocks {
		if !b.Expires {
			return 0
		}
		ms = max(ms, b.UntilMS)
	}
	return ms
}
