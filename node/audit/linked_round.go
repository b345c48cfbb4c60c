package audit

import (
	"context"
	"strconv"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/amounts"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// linkedPageRecords is how many of a wallet's records one page of a round covers. Their
// presentations have at most 2 MiB.
const linkedPageRecords = 128

// manifestTimeout is shorter than a page's patience with one node.
const manifestTimeout = time.Second

// ShowRound returns one page of what a round's player was sent. The caller has checked who owns the
// wallet. It first waits for the replica to reach minSeq.
func (s *Service) ShowRound(ctx context.Context, ref wallet.Ref, cursor string, minSeq uint64) (*edgereelv1.GetLinkedRoundResponse, error) {
	fromSeq, err := strconv.ParseUint(cursor, 10, 64)
	if err != nil && cursor != "" {
		return nil, api.Refuse("invalid", "the cursor is invalid: use next_cursor from the previous page")
	}
	r, err := s.replica(s.shardOf(ref.Wallet))
	if err != nil {
		return nil, err
	}
	var v wallet.View
	var box wallet.Outbox
	if err = tree.AwaitRecord(ctx, r.Journal, minSeq); err == nil {
		r.State.View(func(sh *wallet.Shard) {
			v, _ = sh.View(ref.Wallet)
			box, _ = sh.Outbox(ref.Wallet)
		})
		err = tree.AwaitRecord(ctx, r.Journal, v.LastSeq)
	}
	if err != nil {
		return nil, api.Refuse("unavailable", "%s", err)
	}
	res, err := readLinkedRound(ctx, r.Journal, v.LastSeq, ref, fromSeq, &box)
	switch {
	case v.Operator == "":
		return nil, api.Refuse("unknown_wallet", "no wallet %s", ref.Wallet)
	case needsScan(err):
		return nil, api.Refuse("no_proof", "round %s cannot be shown: %s", ref, err)
	case err != nil:
		if err = searchError(ref, err); namesFiles(err) {
			err = api.Refuse("unavailable", "this node cannot read round %s now", ref)
		}
		return nil, err
	case res == nil:
		return nil, api.RefuseWithHint("unknown_round", "The wallet's statement lists its rounds.", "the wallet has no round %s", ref)
	}
	res.Shard, res.Operator, res.Currency, res.Exponent = r.Shard, v.Operator, v.Currency.Code, uint32(v.Currency.Exponent)
	if cursor == "" {
		s.addManifest(ctx, res)
	}
	return res, nil
}

// addManifest names the game and its actions, if the round's module loads in time.
func (s *Service) addManifest(ctx context.Context, res *edgereelv1.GetLinkedRoundResponse) {
	ctx, cancel := context.WithTimeout(ctx, manifestTimeout)
	defer cancel()
	digest, _ := blobs.ParseDigest(res.GetModuleDigest()) // it comes from the journal
	if game := awaiting(ctx, s.Modules).Game(digest); game != nil {
		res.GameName = game.Manifest().Name
		for _, a := range game.Manifest().Actions {
			res.Actions = append(res.Actions, &edgereelv1.Action{Id: a.ID, Name: a.Name, Choices: a.Choices})
		}
	}
}

// readLinkedRound returns the page that begins at a wallet sequence, or nil if the wallet has not
// played the round.
func readLinkedRound(ctx context.Context, j Journal, newestSeq uint64, ref wallet.Ref, fromSeq uint64, box *wallet.Outbox) (*edgereelv1.GetLinkedRoundResponse, error) {
	h, err := newHistory(ctx, j, newestSeq)
	if err != nil {
		return nil, err
	}
	o, err := h.firstStep(ref.Number)
	if o == nil {
		return nil, err
	}
	res := linkedBet(ref, o)
	if fromSeq > o.res.WalletSeq {
		o = h.earliest(h.newest, func(x *operation) bool { return x.res.WalletSeq >= fromSeq })
		if _, err := h.previous(o); err != nil { // the page would miss steps
			return nil, err
		}
	}
	for range linkedPageRecords {
		if o.res.Round == ref.Number {
			if err := h.addLinked(res, o); err != nil {
				return nil, err
			}
		}
		if res.GetEnding() != nil {
			res.Ending.Delivery = string(box.DeliveryAfter(o.res))
		}
		if res.GetEnding() != nil || o == h.newest {
			return res, nil
		}
		if o, err = h.next(o); err != nil {
			return nil, err
		}
	}
	res.NextCursor = strconv.FormatUint(o.res.WalletSeq, 10)
	return res, nil
}

func linkedBet(ref wallet.Ref, first *operation) *edgereelv1.GetLinkedRoundResponse {
	money := amounts.Of(first.op, first.res)
	res := &edgereelv1.GetLinkedRoundResponse{
		Round: ref.String(), Game: first.res.Game, ModuleDigest: first.res.Digest.String(), TimeMs: first.res.TimeMS, FirstSeq: first.rec.Seq,
		Mode: first.step().Mode, StakeMinor: first.step().StakeMinor, CostMinor: money.StakeMinor + money.FreeStakeMinor, Free: money.GrantID != "",
	}
	if bet := first.res.Casino.Bet; !bet.IsZero() {
		res.CasinoRound = bet.String()
	}
	return res
}

// addLinked adds one of the round's records. Like the player, it shows a step that has claimed a
// jackpot only once the claim is decided.
func (h *history) addLinked(res *edgereelv1.GetLinkedRoundResponse, o *operation) error {
	switch {
	case o.res.Kind == wallet.KindPayJackpot:
		claim, err := h.get(o.res.Jackpot.ClaimSeq)
		if err != nil {
			return err
		}
		res.Steps = append(res.Steps, linkedStep(claim.op, wallet.JoinPrize(claim.res, o.res)))
	case o.step() != nil && !o.res.Jackpot.Pending:
		res.Steps = append(res.Steps, linkedStep(o.op, o.res))
	}
	money, failedAtOnce := amounts.Of(o.op, o.res), o.res.Kind == wallet.KindIncident && !o.res.RoundOpen
	if money.EndsRound || failedAtOnce {
		refundMinor := -min(money.StakeMinor, 0)
		res.Ending = &edgereelv1.RoundEnding{TimeMs: o.res.TimeMS, PaidMinor: money.PaidMinor + refundMinor, Resolution: money.Resolution(o.op)}
	}
	return nil
}

func linkedStep(op wallet.Op, r *wallet.Result) *edgereelv1.LinkedStep {
	step := &edgereelv1.LinkedStep{
		TimeMs: r.TimeMS, WinMinor: r.WinMinor, RoundWinMinor: r.RoundWinMinor, RoundWinFraction: r.Carry.RoundWinFraction,
		CarriedMinor: r.Carry.CarriedMinor, UnitStake: r.Carry.UnitStake, RoundOpen: r.RoundOpen, Jackpot: jackpot.PrizeMessage(r.Jackpot),
		RoundCappedMinor: r.Free.RoundCappedMinor, Incident: r.Incident != "", NextActions: r.NextActions, ShardSeq: r.Seq,
	}
	if play, ok := op.(*wallet.Play); ok {
		step.Presentation, step.Action, step.Choice, step.WithoutPlayer = play.Presentation, play.Action, play.Choice, play.Person != ""
	}
	return step
}
