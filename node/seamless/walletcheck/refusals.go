package walletcheck

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/node/seamless/pam"
)

const lateCure = "check the session only for bets and balances, or the player gets this money only after their next launch"

// checkRefusedBet uses a wrong token, because a wallet that wrongly refunds an overdraft would
// double the test player's balance.
func (r *run) checkRefusedBet(ctx context.Context) *problem {
	bet := r.newBet(r.cfg.StakeMinor)
	if o := r.sendAs(ctx, r.client, r.playerWith(wrongToken()), bet); o.err == nil || o.movedMinor != 0 {
		return &problem{says: "the wallet did not refuse a bet with a wrong token", cure: "fix that failure first", untested: true}
	}
	o := r.send(ctx, cancellationOf(bet))
	if delete(r.unsettled, bet.Bet); pam.CodeOf(o.err).RulesOutBet() {
		o.err = nil
	}
	return r.expect("the cancellation of a refused bet", o, 0, pam.AlreadyCancelled)
}

func (r *run) playerWith(token string) pam.Player {
	p := r.cfg.Player
	p.Token = token
	return p
}

// withExpiredToken runs a check only with a token that no bet has shown to be valid.
func withExpiredToken(test func(*run, context.Context, pam.Player) *problem) func(*run, context.Context) *problem {
	return func(r *run, ctx context.Context) *problem {
		if r.cfg.ExpiredToken == "" {
			return &problem{says: "it needs an expired token", cure: "end another session of the test player, and pass its token as --expired-token", untested: true}
		}
		return test(r, ctx, r.playerWith(r.cfg.ExpiredToken))
	}
}

func (r *run) checkExpiredBet(ctx context.Context, expired pam.Player) *problem {
	o := r.sendAs(ctx, r.client, expired, r.newBet(r.cfg.StakeMinor))
	if o.err == nil || o.movedMinor != 0 {
		r.cfg.ExpiredToken = "" // the next checks would pass without showing anything
		return &problem{says: fmt.Sprintf("a bet with the expired token was accepted (transaction %s)", o.ItemID)}
	}
	return r.expectSessionError(o)
}

func (r *run) checkLateWin(ctx context.Context, expired pam.Player) *problem {
	return r.withBet(ctx, func(bet pam.Transaction) *problem {
		return r.expect("a win with the expired token", r.sendAs(ctx, r.client, expired, winOf(bet, bet.AmountMinor)), bet.AmountMinor)
	})
}

// checkLateCancellation acts like a proxy that repeats a bet just after the session has ended.
func (r *run) checkLateCancellation(ctx context.Context, expired pam.Player) *problem {
	return r.withBet(ctx, func(bet pam.Transaction) *problem {
		repeated := r.sendAs(ctx, r.client, expired, bet)
		if p := r.expect("a cancellation with the expired token", r.sendAs(ctx, r.client, expired, cancellationOf(bet)), bet.AmountMinor); p != nil || repeated.movedMinor == 0 {
			return p
		}
		p := r.wrongChange("the bet's copy", repeated, 0)
		p.cure = "move nothing for a known providerTransactionId"
		return p
	})
}
