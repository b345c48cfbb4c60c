package feed

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/amounts"
)

// audience says who gets the events of a kind. An auditor of the whole cluster is in every
// audience except nobody.
type audience int

const (
	// nobody marks internal operations, and those of the player directory.
	nobody audience = iota + 1
	// walletOwner is the operator of the result's wallet. Without a wallet there is no event.
	walletOwner
	// namedOperator is the operator that addDetails sets, if any.
	namedOperator
	everyone
)

// audiences needs a row for every kind. A released row must not change, because all voters
// must derive the same events from a journal.
var audiences = map[wallet.Kind]audience{
	wallet.KindGenesis:       nobody,
	wallet.KindClock:         nobody,
	wallet.KindActivate:      nobody,
	wallet.KindOperator:      namedOperator,
	wallet.KindCatalogue:     namedOperator,
	wallet.KindClaim:         nobody,
	wallet.KindErase:         nobody,
	wallet.KindOpenWallet:    walletOwner,
	wallet.KindDeposit:       walletOwner,
	wallet.KindWithdraw:      walletOwner,
	wallet.KindReverse:       walletOwner,
	wallet.KindOpenSession:   walletOwner,
	wallet.KindPlay:          walletOwner,
	wallet.KindIncident:      walletOwner,
	wallet.KindCloseSession:  walletOwner,
	wallet.KindResolve:       walletOwner,
	wallet.KindRead:          nobody,
	wallet.KindRedeem:        nobody,
	wallet.KindRelease:       namedOperator,
	wallet.KindNewEpoch:      everyone,
	wallet.KindCommitSeed:    nobody,
	wallet.KindBlock:         walletOwner,
	wallet.KindSignOut:       walletOwner,
	wallet.KindSyncLimits:    nobody,
	wallet.KindSetLimits:     walletOwner,
	wallet.KindRequireTokens: nobody,

	wallet.KindChargeback:       walletOwner,
	wallet.KindGrantFreeRounds:  walletOwner,
	wallet.KindCancelFreeRounds: walletOwner,

	wallet.KindCorrection:    walletOwner,
	wallet.KindUndonePayment: nobody,
	wallet.KindDeclareEpoch:  nobody,
	wallet.KindQuarantine:    nobody,

	wallet.KindCasinoToken: nobody,
	wallet.KindIntent:      nobody,
	wallet.KindDelivery:    nobody,
	wallet.KindSettleItem:  nobody,

	wallet.KindCasinoBalance: nobody,

	wallet.KindCloseWallet:  walletOwner,
	wallet.KindEraseReasons: nobody,
	wallet.KindOffloadKeys:  nobody,
	wallet.KindChecked:      nobody,

	wallet.KindPayJackpot: walletOwner,
	wallet.KindReadPots:   nobody,
}

// audienceOf returns who gets the event of a record. Only ledger version 13 marks the change of a
// player's blocks, so no earlier record gains an event.
func audienceOf(res *wallet.Result) audience {
	if res.ChangesPlayerBlocks() {
		return namedOperator
	}
	return audiences[res.Kind]
}

var resolutions = map[wallet.Resolution]string{wallet.Refund: "refund", wallet.PayWinSoFar: "pay_win_so_far", wallet.PlayOn: "play_on"}

// eventOf converts an applied operation. operator owns its wallet, if it has one.
func eventOf(op wallet.Op, res *wallet.Result, operator string) *edgereelv1.FeedEvent {
	a := amounts.Of(op, res)
	e := &edgereelv1.FeedEvent{
		Version: api.FeedVersion, Id: res.Hash.String(), Epoch: res.Epoch, Seq: res.Seq, TimeMs: res.TimeMS,
		Kind: res.Kind.String(), Actor: wallet.MetaOf(op).Actor, Operator: operator,
		WalletSeq: res.WalletSeq, Currency: res.Currency, Jurisdiction: res.Jurisdiction,
		ChangeMinor: res.BalanceMinor - res.BalanceBeforeMinor, BalanceMinor: res.BalanceMinor, HeldMinor: res.HeldMinor, DebtMinor: res.DebtMinor,
		AmountMinor: a.PaymentMinor, CostMinor: a.StakeMinor, WinMinor: a.PaidMinor, JackpotWinMinor: a.JackpotMinor, RoundWinMinor: res.RoundWinMinor,
		Game: res.Game, Step: res.Step, OpensRound: a.OpensRound, ClosesRound: a.EndsRound,
		Grant: a.GrantID, PromotionMinor: a.FreeStakeMinor, CappedMinor: a.CappedMinor, CarryChangeFraction: a.CarryChangeFraction,
	}
	if res.Wallet != (wallet.ID{}) {
		e.Wallet = res.Wallet.String()
	}
	if res.Digest != (wallet.Hash{}) {
		e.ModuleDigest = res.Digest.String()
	}
	if res.Session != 0 {
		e.Session = wallet.Ref{Wallet: res.Wallet, Number: res.Session}.String()
	}
	if res.Round != 0 {
		e.Round = wallet.Ref{Wallet: res.Wallet, Number: res.Round}.String()
	}
	if !res.Casino.Bet.IsZero() {
		e.CasinoRound = res.Casino.Bet.String()
	}
	addDetails(e, op)
	return e
}

// addDetails copies the fields that only some kinds have. Reasons, names of approvers and
// client seeds are free text that may be personal, and must stay out.
func addDetails(e *edgereelv1.FeedEvent, op wallet.Op) {
	if p, ok := wallet.PaymentOf(op); ok {
		e.TransactionId, e.OriginalTransactionId = p.TransactionID, p.Original
	}
	switch o := op.(type) {
	case *wallet.GrantFreeRounds:
		e.BetMinor = o.StakeMinor
		e.Details = map[string]string{
			"games": strings.Join(o.Games, ","), "rounds": strconv.FormatUint(uint64(o.Rounds), 10),
			"expires_at_ms": strconv.FormatInt(o.ExpiresAtMS, 10), "max_win_minor": strconv.FormatInt(o.MaxWinMinor, 10),
		}
	case *wallet.Play:
		if e.Output, e.UnitStake = o.Presentation, o.UnitStake; e.GetOpensRound() {
			e.Mode, e.BetMinor = o.Mode, o.StakeMinor
		}
		if o.Person != "" {
			e.Resolution = resolutions[wallet.PlayOn]
		}
	case *wallet.Incident:
		e.Details = map[string]string{"failure": o.Trap}
	case *wallet.Resolve:
		if e.Resolution = resolutions[o.Resolution]; o.Resolution == wallet.Freeze {
			e.Kind = "freeze"
		}
	case *wallet.Block:
		if e.GetWallet() == "" {
			addBlockDecision(e, o)
		} else {
			addBlocks(e, o)
		}
	case *wallet.SetLimits:
		e.Details = limitDetails(o)
	case *wallet.Operator:
		e.Operator, e.Details = o.Operator, operatorDetails(o)
	case *wallet.Catalogue:
		e.Game, e.ModuleDigest = o.Game, o.Digest.String()
		e.Details = map[string]string{"version": o.Version, "enabled": strconv.FormatBool(o.Enabled)}
	case *wallet.Release:
		e.Game, e.ModuleDigest = o.Game, o.Live.Digest.String()
		e.Details = map[string]string{"version": o.Live.Version, "enabled": strconv.FormatBool(o.Enabled)}
	case *wallet.NewEpoch:
		e.Details = map[string]string{"cluster": o.Cluster}
	}
}

// operatorDetails lets a consumer derive business days. A shard that was added later learns from
// changed_at_ms since when the other shards have had these settings.
func operatorDetails(o *wallet.Operator) map[string]string {
	if o.Settings == nil {
		return map[string]string{"time_zone": "UTC"}
	}
	return map[string]string{"time_zone": cmp.Or(o.Settings.TimeZone, "UTC"), "changed_at_ms": strconv.FormatInt(o.Settings.ChangedAtMS, 10)}
}

func limitDetails(o *wallet.SetLimits) map[string]string {
	details := map[string]string{}
	for kind, value := range o.Requested() {
		details[kind] = strconv.FormatInt(value, 10)
	}
	if o.Confirm {
		details["confirmed"] = "true"
	}
	return details
}
