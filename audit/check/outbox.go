package check

import (
	"fmt"

	"github.com/edgereel/edgereel/wallet"
)

// bets checks that each bet of a seamless wallet ends once: in one round with its win, in a
// cancellation, or unbooked. It is saved in checkpoint files, so its field names must not change.
type bets struct {
	// Complete is true if reading began at the first record, so that every bet is known.
	Complete bool
	// Live has the bets that have not ended.
	Live map[wallet.BetID]liveBet
}

type liveBet struct {
	// Stage is "bet", "round", "win" or "cancel".
	Stage     string
	CostMinor int64
}

// follow checks the next operation.
func (b *bets) follow(op wallet.Op, res *wallet.Result) error {
	id := res.Casino.Bet
	if op.Kind() == wallet.KindGenesis {
		b.Complete = true
	}
	if id.IsZero() {
		return nil
	}
	from, to := stages(op, res)
	live, known := b.Live[id]
	switch {
	case live.Stage != from && (known || b.Complete):
		return fmt.Errorf("%s takes bet %s from the stage %q, but it is at %q", op.Kind(), id, from, live.Stage)
	case known && from == "bet" && op.Kind() == wallet.KindPlay && res.CostMinor != live.CostMinor:
		return fmt.Errorf("the round of bet %s costs %d, but the casino was asked for %d", id, res.CostMinor, live.CostMinor)
	case to == "":
		delete(b.Live, id)
	default:
		b.Live[id] = liveBet{to, res.CostMinor}
	}
	return nil
}

// stages returns the stage that an operation's bet must be at, and the one that it reaches. A bet
// has no stage before its intent and after its end.
func stages(op wallet.Op, res *wallet.Result) (from, to string) {
	switch o := op.(type) {
	case *wallet.Intent:
		return "", "bet"
	case *wallet.Delivery:
		switch from = o.Item.Kind.String(); o.Outcome {
		case wallet.BetUncertain, wallet.BetDeclined:
			return "bet", "cancel"
		case wallet.RefusedByCasino, wallet.BetNotFound:
			return from, from
		default:
			return from, ""
		}
	case *wallet.SettleItem:
		switch from = o.Item.Kind.String(); {
		case !res.Resolved:
			return from, from
		case o.Settlement == wallet.SettleCancel:
			return "bet", "cancel"
		}
		return from, ""
	case *wallet.Incident:
		if o.StakeMinor != 0 {
			return "bet", "cancel"
		}
	case *wallet.Play:
		if o.StakeMinor != 0 {
			from = "bet"
		}
	}
	if from == "" {
		from = "round"
	}
	if res.RoundOpen {
		return from, "round"
	}
	return from, "win"
}
