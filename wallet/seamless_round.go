package wallet

import "slices"

// Debit is the casino's confirmation of a bet. The first step of a seamless wallet's round
// carries it, since version 7.
type Debit struct {
	Bet BetID
	// BalanceMinor is the casino's balance after the bet. It is only shown.
	BalanceMinor int64
}

// CasinoResult is the part of a Result that concerns a seamless wallet's bet. It is zero if
// there is none.
type CasinoResult struct {
	Bet BetID
	// BalanceMinor is the balance to show after a step or a resolution. It includes the round's
	// payout, which the casino may not have booked yet.
	BalanceMinor int64
}

// ShownBalanceMinor returns the balance that the player sees after a step or a resolution.
func (r *Result) ShownBalanceMinor() int64 {
	if r.Casino.Bet.IsZero() {
		return r.BalanceMinor
	}
	return r.Casino.BalanceMinor
}

// FillsOutbox reports whether the operation has just added a win or a cancellation by ending a round.
func (r *Result) FillsOutbox() bool {
	return !r.Casino.Bet.IsZero() && r.Kind.inStatement() && !r.RoundOpen && !r.Repeat
}

// checkFunds refuses a new round that the wallet cannot pay. For a seamless wallet it instead
// sets ev.NeedsBet, or checks that the outbox still has the bet that the casino confirmed.
func (s *Shard) checkFunds(ev *Evaluation, a *account, req *PlayRequest, costMinor int64) error {
	switch {
	case a.seamless() && req.Debit == Debit{}:
		ev.NeedsBet = true
		if s.HoldsOutbox(a.operator) {
			return refuse(CodeCasinoUnavailable, "this cluster does not call the casino's wallet until an administrator resumes it")
		}
	case a.seamless():
		box := outboxOf(a)
		if mutantPlayAfterCancel && box.find(ItemID{req.Debit.Bet, ItemCancel}) != nil {
			return nil
		}
		bet := box.find(ItemID{req.Debit.Bet, ItemBet})
		if bet == nil || bet.Epoch != s.epoch || bet.request != s.betRequest(req) || bet.AmountMinor != costMinor || req.Debit.BalanceMinor < 0 {
			return refuseRetryable(CodeStaleEvaluation, "bet %s has been cancelled, or does not pay for this step", req.Debit.Bet)
		}
	case req.Debit != Debit{}:
		return refuse(CodeInvalid, "wallet %s is not seamless", a.id)
	case costMinor > a.balance:
		return refuse(CodeInsufficientFunds, "the round costs %s, the balance is %s", a.currency.Text(costMinor), a.currency.Text(a.balance))
	default:
		return s.checkUnreserved(a, costMinor)
	}
	return nil
}

func (s *Shard) betRequest(req *PlayRequest) string {
	digest := s.stepDigest(req)
	return string(digest[:briefBytes])
}

// checkEvaluated refuses a Play or an Incident that was not evaluated on ev.
func checkEvaluated(basis *Basis, ev *Evaluation) error {
	switch {
	case ev.NeedsBet:
		return refuse(CodeInvalid, "a seamless wallet's round needs a bet that the casino has confirmed")
	case *basis != ev.Basis && !mutantStaleEvaluation:
		return refuseRetryable(CodeStaleEvaluation, "the step was evaluated on another state")
	}
	return nil
}

// roundChange is what one operation did to a round.
type roundChange struct {
	game  string
	round *round
	// debit is set if the operation opened the round, and paidMinor is valid if it closed it.
	debit     Debit
	closed    bool
	paidMinor int64
}

// followRound consumes the bet of a round that opens, and adds the win of one that closes,
// even if that is zero.
func (s *Shard) followRound(a *account, c roundChange) CasinoResult {
	if !a.seamless() {
		return CasinoResult{}
	}
	box, bet := outboxOf(a), c.debit.Bet
	if i := slices.IndexFunc(box.open, func(r roundBet) bool { return r.round == c.round.number }); i >= 0 {
		bet = box.open[i].bet
		box.open = slices.Delete(box.open, i, i+1)
	} else {
		box.remove(ItemID{bet, ItemBet})
		box.balanceMinor = c.debit.BalanceMinor
	}
	if c.closed {
		box.items = append(box.items, OutboxItem{
			ItemID: ItemID{bet, ItemWin}, Game: c.game, GrantID: c.round.grantID, AmountMinor: c.paidMinor, Round: c.round.number, Epoch: s.epoch, TimeMS: s.nowMS,
			Jackpot: c.round.jackpot,
		})
		box.balanceMinor = saturatingAdd(box.balanceMinor, c.paidMinor)
	} else {
		box.open = append(box.open, roundBet{c.round.number, bet})
	}
	a.packedOutbox = box.pack()
	return CasinoResult{Bet: bet, BalanceMinor: box.balanceMinor}
}

// betOf returns the bet of an open round, or zero if the wallet is not seamless.
func betOf(a *account, round uint64) BetID {
	if a.seamless() {
		for _, r := range outboxOf(a).open {
			if r.round == round {
				return r.bet
			}
		}
	}
	return BetID{}
}
