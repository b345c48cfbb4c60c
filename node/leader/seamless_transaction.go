package leader

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/amounts"
)

// This file looks up the ids that a seamless wallet's casino was sent. A bet's id leads to its first
// records. Any other search follows the wallet's records from the newest, and can take several calls.

const (
	stateApplied   = edgereelv1.TransactionState_TRANSACTION_STATE_APPLIED
	stateCancelled = edgereelv1.TransactionState_TRANSACTION_STATE_CANCELLED
	stateNeverSeen = edgereelv1.TransactionState_TRANSACTION_STATE_NEVER_SEEN
	statePending   = edgereelv1.TransactionState_TRANSACTION_STATE_PENDING
	stateUnknown   = edgereelv1.TransactionState_TRANSACTION_STATE_UNKNOWN

	// searchPerCall makes a search of a slow archive return its cursor before the call times out.
	searchPerCall = 2 * time.Second
)

// describeCasinoTransaction takes the wallet from the id if w is zero.
func (s *Service) describeCasinoTransaction(ctx context.Context, call *Call, w wallet.ID, id wallet.ItemID, cursor string) (proto.Message, error) {
	bet, err := s.findBet(ctx, id.Bet)
	if err != nil {
		return nil, err
	}
	if w.IsZero() {
		owned := false
		if s.cfg.Group.View(func(sh *wallet.Shard) { owned = call.own(sh, bet.wallet()) == nil }); !owned {
			return &edgereelv1.LookUpTransactionResponse{State: stateUnknown, Meaning: "The id leads to none of your wallets. If it is older than ledger version 12, name its wallet."}, nil
		}
		w = bet.wallet()
	}
	search := casinoSearch{trail: s.trailOf(ctx, w), item: id}
	s.cfg.Group.View(func(sh *wallet.Shard) { search.outbox, _ = sh.Outbox(w) })
	// Reading the wallet after its outbox finds a bet that has moved from there to the journal meanwhile.
	found, err := s.read(ctx, call, w.String())
	if err != nil {
		return nil, err
	}
	res := &edgereelv1.LookUpTransactionResponse{
		Wallet: w.String(), Currency: found.View.Currency.Code, Exponent: uint32(found.View.Currency.Exponent), Position: s.position(found), CasinoRound: id.Bet.String(),
	}
	search.res = res
	fromSeq := found.View.LastSeq
	if bet.wallet() != w {
		bet = placedBet{}
	} else {
		res.BetMinor, res.BetTimeMs = bet.intent.CostMinor, bet.intent.TimeMS
	}
	if res.State, res.Meaning = search.unplayed(bet.decision); res.GetMeaning() != "" {
		return res, nil
	}
	if firstStepTells := id.Kind == wallet.ItemBet || id.Kind == wallet.ItemCancel; firstStepTells && bet.playedSeq != 0 {
		fromSeq, cursor = bet.playedSeq, ""
	}
	// The outbox must now be no older than the wallet, or a win that was made meanwhile would pass for acknowledged.
	s.cfg.Group.View(func(sh *wallet.Shard) { search.outbox, _ = sh.Outbox(w) })
	err = search.inJournal(res, fromSeq, cursor)
	if journal.IsPruned(err) {
		res.State, res.Meaning = stateUnknown, "The operations that are kept do not have it, but older ones were deleted after the retention term. It may have been applied."
		return res, nil
	}
	return res, err
}

// casinoSearch looks for one transaction, or for its round if item has no kind.
type casinoSearch struct {
	*trail

	item   wallet.ItemID
	outbox wallet.Outbox
	res    *edgereelv1.LookUpTransactionResponse
}

// waiting returns the status of the round's item of a kind, or "" if the outbox has none.
func (c *casinoSearch) waiting(kind wallet.ItemKind) wallet.ItemStatus {
	if item := c.outbox.Find(wallet.ItemID{Bet: c.item.Bet, Kind: kind}); item != nil {
		return c.outbox.Status(item)
	}
	return ""
}

// delivery notes in the response what has become of the round's win or cancellation, and describes that.
func (c *casinoSearch) delivery(kind wallet.ItemKind) string {
	id := wallet.ItemID{Bet: c.item.Bet, Kind: kind}
	status := c.outbox.Delivery(id)
	c.res.Delivery = string(status)
	switch item := c.outbox.Find(id); {
	case status == wallet.ItemRefused:
		return fmt.Sprintf(" The casino has not acknowledged it: it has refused it with %s, and the outbox keeps it.", item.Refusal) + c.firstApproval(item)
	case item != nil:
		return fmt.Sprintf(" The casino has not acknowledged it: the outbox has it with the status %s.", status) + c.firstApproval(item)
	case status == wallet.ItemSettled:
		return " The casino did not acknowledge it, and staff have settled it." + c.approvals(id)
	case status == wallet.ItemEnded:
		return " The casino has acknowledged it, or staff have removed it from the outbox."
	case kind == wallet.ItemCancel:
		return " The casino has acknowledged it, or never booked the bet."
	}
	return " The casino has acknowledged it."
}

// firstApproval says that staff have begun to settle an item, or returns "" if they have not.
func (c *casinoSearch) firstApproval(item *wallet.OutboxItem) string {
	if item.Approver == "" {
		return ""
	}
	return " It is no longer sent, because staff have begun to settle it." + c.describeApproval(item.ApprovalSeq())
}

// approvals says who settled an item and why.
func (c *casinoSearch) approvals(id wallet.ItemID) string {
	settled := c.outbox.Settled[slices.IndexFunc(c.outbox.Settled, func(s wallet.SettledItem) bool { return s.ItemID == id })]
	return c.describeApproval(settled.FirstSeq) + c.describeApproval(settled.SecondSeq)
}

// describeApproval returns "" if the approval's record cannot be read.
func (c *casinoSearch) describeApproval(seq uint64) string {
	approval, timeMS := c.approval(seq)
	if approval == nil {
		return ""
	}
	at := time.UnixMilli(timeMS).UTC().Format(time.DateTime)
	return fmt.Sprintf(" %s approved that at %s UTC: %q.", approval.Approver, at, approval.Reason)
}

// unplayed describes a bet that was not played according to the outbox, or to the operation that
// decided it, which may be nil. It returns no text for any other.
func (c *casinoSearch) unplayed(decision wallet.Op) (edgereelv1.TransactionState, string) {
	switch {
	case c.waiting(wallet.ItemBet) == wallet.ItemInDoubt:
		return statePending, "The bet is from before a restore, and the lost history may have played it. Reconcile, and then settle it in the outbox." +
			c.firstApproval(c.outbox.Find(wallet.ItemID{Bet: c.item.Bet, Kind: wallet.ItemBet}))
	case c.waiting(wallet.ItemBet) != "":
		return statePending, "The bet is being sent. It will be played or cancelled."
	case c.waiting(wallet.ItemCancel) != "":
		return c.cancelled()
	case decision != nil && decision.Kind() == wallet.KindDelivery:
		return c.afterOutbox(decision)
	}
	return 0, ""
}

func (c *casinoSearch) cancelled() (edgereelv1.TransactionState, string) {
	if c.item.Kind == wallet.ItemCancel {
		return stateApplied, "The ledger has cancelled the bet." + c.delivery(wallet.ItemCancel)
	}
	return stateCancelled, "The bet was not played, so it has no win. A cancellation refunds it." + c.delivery(wallet.ItemCancel)
}

// inJournal sets the result of one call's search. The cursor is the wallet sequence at which it starts.
func (c *casinoSearch) inJournal(res *edgereelv1.LookUpTransactionResponse, lastSeq uint64, cursor string) error {
	deadline := c.s.cfg.Now().Add(searchPerCall)
	seq, err := c.start(lastSeq, cursor)
	if err != nil {
		return err
	}
	for searched := 0; seq != 0; searched++ {
		r, err := c.read(seq)
		if err != nil {
			return err
		}
		if searched == mostSearched || searched > 0 && c.s.cfg.Now().After(deadline) {
			res.State, res.NextCursor = stateUnknown, strconv.FormatUint(r.WalletSeq, 10)
			res.Meaning = "The wallet's newer operations do not have it, but it may have been applied. Pass next_cursor as cursor to search the older ones."
			return nil
		}
		if r.Casino.Bet == c.item.Bet && !c.item.Bet.IsZero() {
			if err := c.describe(res, r); err != nil || res.GetMeaning() != "" {
				return err
			}
		}
		if seq -= r.Back; r.Back == 0 {
			break
		}
	}
	res.State, res.Meaning, err = c.withoutRound(seq, res.GetPosition().GetShardSeq())
	return err
}

// start returns the journal sequence of the first record to search, or 0 if the wallet has none.
func (c *casinoSearch) start(lastSeq uint64, cursor string) (uint64, error) {
	if cursor == "" || lastSeq == 0 {
		return lastSeq, nil
	}
	first, err := strconv.ParseUint(cursor, 10, 64)
	if err != nil || first == 0 {
		return 0, refuse(wallet.CodeInvalid, "the cursor is invalid: use next_cursor from the previous response")
	}
	newest, err := c.read(lastSeq)
	if err != nil {
		return 0, err
	}
	at, err := c.findBack(newest, func(r *wallet.Result) bool { return r.WalletSeq > first })
	switch {
	case err != nil:
		return 0, err
	case at == nil:
		return 0, refuse(wallet.CodeInvalid, "the cursor names an operation that is not kept: start the search again")
	}
	return at.Seq, nil
}

// describe sets the result from a record of the round. It sets nothing if an earlier record has the bet.
func (c *casinoSearch) describe(res *edgereelv1.LookUpTransactionResponse, r *wallet.Result) error {
	rec, err := c.record(r.Seq)
	if err != nil {
		return err
	}
	op, err := wallet.DecodeOp(rec.Input)
	if err != nil {
		return fmt.Errorf("read record %d: %w", r.Seq, err)
	}
	switch money, kind := amounts.Of(op, r), c.item.Kind; {
	case r.Kind == wallet.KindIncident && !r.RoundOpen: // the game failed in the first step
		res.State, res.Meaning = c.cancelled()
	case kind == wallet.ItemCancel:
		res.State, res.Meaning = stateNeverSeen, "The bet was played, so the ledger has no cancellation of it. Do not refund it."
	case kind == wallet.ItemBet && !money.OpensRound:
		return nil
	case kind == wallet.ItemBet:
		res.State, res.Meaning = stateApplied, "The bet was played. Do not refund it."
	case kind == wallet.ItemWin && money.EndsRound:
		res.State, res.Meaning = stateApplied, "The round has ended with this win."+c.delivery(wallet.ItemWin)
	case kind == wallet.ItemWin:
		res.State, res.Meaning = statePending, "The round is still open. Its win is sent when it ends."
	case money.EndsRound:
		res.State, res.Meaning = stateApplied, "The round was played, and has ended with a win, which may be 0."+c.delivery(wallet.ItemWin)
	default:
		res.State, res.Meaning = stateApplied, "The round's bet was played, and the round is still open."
	}
	res.Transaction, err = lineOf(rec)
	return err
}
