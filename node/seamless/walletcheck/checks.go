package walletcheck

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/node/seamless/pam"
)

// check is one rule of the contract. Each uses its own rounds and compares the balance before
// and after each call, so that one fault does not fail the later checks.
type check struct {
	name, passed, cure string
	test               func(*run, context.Context) *problem
}

// problem is a broken rule. If it has no cure of its own, that of the check applies.
type problem struct {
	says, cure        string
	warning, untested bool
}

const unitCure = "read and write cashAmount as a decimal number of major units, such as 1.01 for 101 cents, and do not round it"

// checks starts with the bet, because the others mean nothing unless it works.
var checks = []check{
	{"bet", "a bet is debited exactly", "debit cashAmount before you respond to a WITHDRAW", (*run).checkBet},
	{"win", "a win is credited exactly", "credit cashAmount before you respond to a DEPOSIT", (*run).checkWin},
	{"repeated bet", "a repeated bet is debited once", "store each providerTransactionId with its booking, and move nothing for a known id", (*run).checkRepeatedBet},
	{
		"repeated win", "a repeated win is acknowledged and paid once",
		"respond with OK to a known providerTransactionId and move nothing: a win is sent until it is acknowledged", (*run).checkRepeatedWin,
	},
	{
		"concurrent wins", "copies of a win that arrive together are paid once",
		"put a unique index on providerTransactionId, in the database transaction that changes the balance", (*run).checkConcurrentWins,
	},
	{"zero win", "a win of zero ends a round", "accept a DEPOSIT of 0: it ends every round that the player loses", (*run).checkZeroWin},
	{"jackpot", "a win with a jackpot prize is credited exactly", "before you offer a jackpot, accept a DEPOSIT with jackpots, and credit only its cashAmount, which includes the prize", (*run).checkJackpot},
	{"free round", "a bet of zero starts a round whose win is paid", "accept a WITHDRAW of 0 with a FREEROUNDS promo, and pay its win as cash; with --promo-types, each type starts with PROMO", (*run).checkFreeRound},
	{"cancellation", "a cancellation refunds its bet once", "refund the bet with the same providerBetRef once, and acknowledge every repeat of the CANCEL", (*run).checkCancellation},
	{
		"unknown cancellation", "the cancellation of an unknown bet moves nothing",
		"refund only a bet that you have booked, and respond with " + string(pam.CancelNotFound) + " otherwise", (*run).checkUnknownCancellation,
	},
	{
		"late bet", "a bet that arrives after its cancellation costs the player nothing",
		"either remember the cancellation and refuse the bet, or respond with " + string(pam.CancelNotFound) + " and refund the bet when the CANCEL is repeated", (*run).checkLateBet,
	},
	{"overdraft", "a bet above the balance is refused", "refuse a bet that the cash does not cover with " + string(pam.CashOverdraft) + ", and book nothing", (*run).checkOverdraft},
	{"wrong key", "a call with a wrong key is refused", "check the bearer key of every call, and respond with " + string(pam.WrongKey), (*run).checkWrongKey},
	{"wrong token", "a bet with a wrong player token is refused", "check " + pam.TokenHeader + " for every bet, and respond with " + string(pam.SessionNotFound), (*run).checkWrongToken},
	{
		"refused bet", "the cancellation of a refused bet moves nothing",
		"respond with " + string(pam.CancelNotFound) + " to the CANCEL of a bet that you have refused, and refund nothing", (*run).checkRefusedBet,
	},
	{"expired token", "a bet with an expired token is refused", "check that --expired-token has expired, and refuse its bets with " + string(pam.SessionExpired), withExpiredToken((*run).checkExpiredBet)},
	{"late win", "a win with an expired token is paid", lateCure, withExpiredToken((*run).checkLateWin)},
	{"late cancellation", "a bet whose copy meets an expired token is still refunded", lateCure, withExpiredToken((*run).checkLateCancellation)},
}

func (c check) result(ctx context.Context, r *run) Result {
	switch p := c.test(r, ctx); {
	case r.unreadable != nil:
		return fail(c.name, "the balance can no longer be read: "+pam.Describe(r.unreadable), cureOf(r.unreadable))
	case p == nil:
		return pass(c.name, c.passed)
	case p.untested:
		return Result{Check: c.name, State: Warning, Says: "not tested: " + p.says, Do: p.cure, Untested: true}
	case p.warning:
		return warn(c.name, p.says, cmp.Or(p.cure, c.cure))
	default:
		return fail(c.name, p.says, cmp.Or(p.cure, c.cure))
	}
}

// expect returns a problem unless a transaction moved wantMinor, and got OK or a tolerated code.
func (r *run) expect(what string, o outcome, wantMinor int64, tolerated ...pam.Code) *problem {
	switch {
	case o.err != nil && !slices.Contains(tolerated, pam.CodeOf(o.err)):
		p := &problem{says: fmt.Sprintf("%s failed: %s (transaction %s)", what, pam.Describe(o.err), o.ItemID)}
		if pam.CodeOf(o.err) == pam.GameNotFound || pam.CodeOf(o.err) == pam.WrongCurrency {
			p.cure = cureOf(o.err)
		}
		return p
	case o.movedMinor != wantMinor:
		return r.wrongChange(what, o, wantMinor)
	}
	return nil
}

func (r *run) wrongChange(what string, o outcome, wantMinor int64) *problem {
	return &problem{says: fmt.Sprintf("%s changed the balance by %s instead of %s (transaction %s)", what, r.money(o.movedMinor), r.money(wantMinor), o.ItemID)}
}

// withBet places an ordinary bet, and continues if that works.
func (r *run) withBet(ctx context.Context, then func(bet pam.Transaction) *problem) *problem {
	bet := r.newBet(r.cfg.StakeMinor)
	if p := r.expect("the round's bet", r.send(ctx, bet), -bet.AmountMinor); p != nil {
		p.cure = "accept an ordinary bet, also while the player has other open rounds"
		return p
	}
	return then(bet)
}

func (r *run) checkBet(ctx context.Context) *problem {
	bet := r.newBet(r.cfg.StakeMinor)
	o := r.send(ctx, bet)
	if p := r.expect("a bet of "+r.money(bet.AmountMinor), o, -bet.AmountMinor); p != nil {
		if o.err != nil {
			p.cure = cureOf(o.err)
		} else if o.movedMinor < 0 {
			p.cure = unitCure
		}
		return p
	}
	r.exact = true
	shownMinor := r.balanceMinor
	r.send(ctx, winOf(bet, bet.AmountMinor))
	if o.receipt.HasBalance && o.receipt.BalanceMinor != shownMinor {
		return &problem{
			says: fmt.Sprintf("the response to a bet has the balance %s instead of %s", r.money(o.receipt.BalanceMinor), r.money(shownMinor)),
			cure: "return the balance after the bet in transactionResult, because the player sees it",
		}
	}
	return nil
}

func (r *run) checkWin(ctx context.Context) *problem {
	return r.withBet(ctx, func(bet pam.Transaction) *problem {
		return r.expect("a win", r.send(ctx, winOf(bet, 2*bet.AmountMinor)), 2*bet.AmountMinor)
	})
}

func (r *run) checkRepeatedBet(ctx context.Context) *problem {
	return r.withBet(ctx, func(bet pam.Transaction) *problem {
		repeated := r.send(ctx, bet)
		r.send(ctx, winOf(bet, bet.AmountMinor))
		return r.expect("the repeated bet", repeated, 0, pam.Duplicate)
	})
}

func (r *run) checkRepeatedWin(ctx context.Context) *problem {
	return r.withBet(ctx, func(bet pam.Transaction) *problem {
		win := winOf(bet, bet.AmountMinor)
		r.send(ctx, win)
		return r.expect("the repeated win", r.send(ctx, win), 0)
	})
}

// checkConcurrentWins accepts failures that leave the outcome open, because those are retried.
func (r *run) checkConcurrentWins(ctx context.Context) *problem {
	return r.withBet(ctx, func(bet pam.Transaction) *problem {
		win, errs := winOf(bet, bet.AmountMinor), make([]error, 4)
		var copies sync.WaitGroup
		for i := range errs {
			copies.Go(func() { _, errs[i] = r.client.Book(ctx, r.cfg.Player, win) })
		}
		copies.Wait()
		o := outcome{Transaction: win}
		if !slices.Contains(errs, nil) {
			o.err = errs[0]
		}
		return r.expect("four copies of one win", r.observe(ctx, o), win.AmountMinor)
	})
}

func (r *run) checkZeroWin(ctx context.Context) *problem {
	return r.withBet(ctx, func(bet pam.Transaction) *problem { return r.expect("a win of zero", r.send(ctx, winOf(bet, 0)), 0) })
}

// checkJackpot only warns, because a brand without a pool is never sent such a win.
func (r *run) checkJackpot(ctx context.Context) *problem {
	return r.withBet(ctx, func(bet pam.Transaction) *problem {
		win := winOf(bet, 2*bet.AmountMinor)
		win.Prize = pam.Prize{Pool: "verify", Tier: "mini", AmountMinor: bet.AmountMinor}
		p := r.expect("a win with a jackpot prize", r.send(ctx, win), win.AmountMinor)
		if p != nil {
			p.warning = true
		}
		return p
	})
}

func (r *run) checkFreeRound(ctx context.Context) *problem {
	bet := r.newBet(0)
	if bet.GrantID = "verify"; r.cfg.PromoTypes {
		bet.Bet = pam.WithPromoTypes(bet.Bet)
	}
	if p := r.expect("a bet of zero", r.send(ctx, bet), 0); p != nil {
		return p
	}
	if p := r.expect("the free round's win", r.send(ctx, winOf(bet, r.cfg.StakeMinor)), r.cfg.StakeMinor); p != nil || !r.cfg.PromoTypes {
		return p
	}
	if p := r.expect("the repeated PROMODEPOSIT", r.send(ctx, winOf(bet, r.cfg.StakeMinor)), 0); p != nil {
		return p
	}
	bet.Bet = pam.WithPromoTypes(r.newBet(0).Bet)
	r.send(ctx, bet)
	return r.expect("a PROMOCANCEL", r.send(ctx, cancellationOf(bet)), 0)
}

func (r *run) checkCancellation(ctx context.Context) *problem {
	return r.withBet(ctx, func(bet pam.Transaction) *problem {
		if p := r.expect("the cancellation", r.send(ctx, cancellationOf(bet)), bet.AmountMinor); p != nil {
			return p
		}
		return r.expect("the repeated cancellation", r.send(ctx, cancellationOf(bet)), 0, pam.AlreadyCancelled)
	})
}

// notFound has the codes after which a cancellation is repeated, in case its bet is late.
var notFound = []pam.Code{pam.CancelNotFound, pam.TransactionNotFound}

func (r *run) checkUnknownCancellation(ctx context.Context) *problem {
	return r.expect("the cancellation of a bet that was never sent", r.send(ctx, cancellationOf(r.newBet(r.cfg.StakeMinor))), 0, notFound...)
}

func (r *run) checkLateBet(ctx context.Context) *problem {
	bet := r.newBet(r.cfg.StakeMinor)
	early := r.send(ctx, cancellationOf(bet))
	late := r.send(ctx, bet)
	switch {
	case late.movedMinor == 0:
		return nil
	case early.err == nil: // an acknowledged cancellation is not sent again
		return r.wrongChange("a bet whose cancellation had been acknowledged", late, 0)
	}
	return r.expect("the repeated cancellation of a late bet", r.send(ctx, cancellationOf(bet)), -late.movedMinor)
}

func (r *run) checkOverdraft(ctx context.Context) *problem {
	const what = "a bet above the balance"
	bet := r.newBet(r.balanceMinor + r.cfg.StakeMinor)
	o := r.send(ctx, bet)
	if o.err == nil || o.movedMinor != 0 {
		r.send(ctx, cancellationOf(bet)) // the later checks need the money
		return &problem{says: fmt.Sprintf("%s was accepted, and changed it by %s (transaction %s)", what, r.money(o.movedMinor), o.ItemID)}
	}
	if pam.CodeOf(o.err).IsOverdraft() {
		return nil
	}
	return &problem{says: fmt.Sprintf("%s was not booked, but the player is not told why: %s", what, pam.Describe(o.err)), warning: true}
}

func (r *run) checkWrongKey(ctx context.Context) *problem {
	o := r.sendAs(ctx, r.wrongKey, r.cfg.Player, r.newBet(r.cfg.StakeMinor))
	if o.err == nil || o.movedMinor != 0 {
		return &problem{says: fmt.Sprintf("a bet with a wrong key was accepted (transaction %s)", o.ItemID)}
	}
	delete(r.unsettled, o.Bet)
	if _, err := r.wrongKey.Balance(ctx, r.cfg.Player); err == nil {
		return &problem{says: "the balance can be read with a wrong key"}
	}
	return nil
}

func (r *run) checkWrongToken(ctx context.Context) *problem {
	o := r.sendAs(ctx, r.client, r.playerWith(wrongToken()), r.newBet(r.cfg.StakeMinor))
	if o.err == nil || o.movedMinor != 0 {
		return &problem{says: fmt.Sprintf("a bet with a wrong player token was accepted (transaction %s)", o.ItemID)}
	}
	return r.expectSessionError(o)
}

func wrongToken() string { return (rand.Text() + rand.Text())[:32] }

// expectSessionError checks the response to a bet that was not booked because of its token.
func (r *run) expectSessionError(o outcome) *problem {
	if delete(r.unsettled, o.Bet); pam.CodeOf(o.err).IsSession() {
		return nil
	}
	return &problem{says: "the bet was not booked, but the player is not told to launch the game again: " + pam.Describe(o.err), warning: true}
}
