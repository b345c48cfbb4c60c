// Package walletcheck tests whether a casino's wallet server keeps the contract of a seamless
// wallet. It moves small amounts in a test player's account, and then restores the balance.
package walletcheck

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

// Config describes the wallet server and the test player, whom nobody else may use meanwhile.
type Config struct {
	Wallet pam.Config
	Player pam.Player
	// Game is an id that the casino knows.
	Game       string
	StakeMinor int64
	// BalanceMinor, if set, is the balance that the casino's back office shows.
	BalanceMinor *int64
	// ExpiredToken, if set, is a token of the same player whose session has ended.
	ExpiredToken string
	// PromoTypes is the setting promo_types of node.yaml.
	PromoTypes bool
}

// Currency returns the currency with a code, if a brand can have it. decimals may be nil for one of ISO 4217.
func Currency(code string, decimals *uint8) (wallet.Currency, error) {
	currency, known := wallet.LookUpCurrency(code)
	if decimals != nil {
		currency = wallet.Currency{Code: code, Exponent: *decimals}
	} else if !known {
		return currency, fmt.Errorf("%.20q is not an ISO 4217 currency: check --currency, or pass --decimals", code)
	}
	own := wallet.OperatorCurrency{Currency: currency, MinStakeMinor: 1, MaxStakeMinor: 1}
	brand := wallet.Operator{Operator: "test", Settings: &wallet.OperatorSettings{Revision: 1, Currencies: []wallet.OperatorCurrency{own}}}
	if refusal, refused := errors.AsType[*wallet.Refusal](brand.Check()); refused {
		return currency, errors.New(refusal.Detail)
	}
	return currency, nil
}

// roundPrefix starts the id of every test round.
var roundPrefix = bytes.Repeat([]byte{0x7e, 0x57}, 3)

// IsTestRound reports whether [Run] has made a round, which no ledger therefore has.
func IsTestRound(id wallet.BetID) bool { return bytes.HasPrefix(id[:], roundPrefix) }

// run is the state of one test.
type run struct {
	cfg              Config
	client, wrongKey *pam.Client
	// balanceMinor is the last balance that was read. unreadable is the error of a later attempt.
	balanceMinor int64
	unreadable   error
	// unsettled has the bets that may be booked and have no acknowledged win or cancellation.
	unsettled map[wallet.BetID]pam.Transaction
	// exact is true once a bet has moved the right amount.
	exact   bool
	slowest time.Duration
}

// Run returns a result for each check that ran, and an error only if cfg is invalid. If ctx
// ends, it skips the remaining checks but still restores the balance.
func Run(ctx context.Context, cfg Config) (found []Result, err error) {
	r := &run{cfg: cfg, unsettled: map[wallet.BetID]pam.Transaction{}}
	if r.client, err = pam.NewClient(cfg.Wallet); err != nil {
		return nil, err
	}
	defer r.client.Close()
	cfg.Wallet.Key = rand.Text()
	if r.wrongKey, err = pam.NewClient(cfg.Wallet); err != nil {
		return nil, err
	}
	defer r.wrongKey.Close()
	calls := context.WithoutCancel(ctx) // each call has its timeout
	if found = append(found, r.checkBalance(calls)); found[0].State == Failed {
		return found, nil
	}
	openingMinor := r.balanceMinor
	for _, c := range checks {
		result := c.result(calls, r)
		if found = append(found, result); !r.exact || r.unreadable != nil || ctx.Err() != nil {
			found = append(found, fail("other checks", "they did not run", "fix the failure above, if there is one, and run the command again"))
			break
		}
	}
	return append(found, r.checkSpeed(), r.restore(calls, openingMinor)), nil
}

func (r *run) money(minor int64) string { return moneytext.Of(minor, r.cfg.Player.Currency) }

// newBet returns the bet of a new round.
func (r *run) newBet(amountMinor int64) pam.Transaction {
	t := pam.Transaction{ItemID: wallet.ItemID{Kind: wallet.ItemBet}, Game: r.cfg.Game, AmountMinor: amountMinor, Time: time.Now()}
	_, _ = rand.Read(t.Bet[copy(t.Bet[:], roundPrefix):]) // it never fails
	return t
}

func winOf(bet pam.Transaction, amountMinor int64) pam.Transaction {
	bet.Kind, bet.AmountMinor = wallet.ItemWin, amountMinor
	return bet
}

func cancellationOf(bet pam.Transaction) pam.Transaction {
	bet.Kind = wallet.ItemCancel
	return bet
}

// outcome is the response to a transaction, and the change in the balance that followed.
type outcome struct {
	pam.Transaction
	receipt    pam.Receipt
	err        error
	movedMinor int64
}

func (r *run) send(ctx context.Context, t pam.Transaction) outcome {
	return r.sendAs(ctx, r.client, r.cfg.Player, t)
}

func (r *run) sendAs(ctx context.Context, c *pam.Client, p pam.Player, t pam.Transaction) outcome {
	began := time.Now()
	receipt, err := c.Book(ctx, p, t)
	r.slowest = max(r.slowest, time.Since(began))
	return r.observe(ctx, outcome{Transaction: t, receipt: receipt, err: err})
}

// observe completes the outcome of a transaction that has been sent.
func (r *run) observe(ctx context.Context, o outcome) outcome {
	before := r.balanceMinor
	r.readBalance(ctx)
	switch o.movedMinor = r.balanceMinor - before; {
	case o.Kind == wallet.ItemBet && (pam.CodeOf(o.err) == "" || o.movedMinor != 0):
		r.unsettled[o.Bet] = o.Transaction
	case o.Kind != wallet.ItemBet && o.err == nil:
		delete(r.unsettled, o.Bet)
	}
	return o
}

func (r *run) readBalance(ctx context.Context) {
	minor, err := r.client.Balance(ctx, r.cfg.Player)
	if r.unreadable = cmp.Or(r.unreadable, err); err == nil {
		r.balanceMinor = minor
	}
}

// neededStakes is the balance that the checks need if every one of them costs a stake.
const neededStakes = 20

func (r *run) checkBalance(ctx context.Context) Result {
	const name = "balance"
	r.readBalance(ctx)
	switch want := r.cfg.BalanceMinor; {
	case r.unreadable != nil:
		return fail(name, "it cannot be read: "+pam.Describe(r.unreadable), cureOf(r.unreadable))
	case want != nil && *want != r.balanceMinor:
		return fail(name, fmt.Sprintf("the wallet reports %s, but --balance is %s", r.money(r.balanceMinor), r.money(*want)), unitCure)
	case r.balanceMinor/neededStakes < r.cfg.StakeMinor:
		return fail(name, fmt.Sprintf("the test player has %s, which is less than %d stakes", r.money(r.balanceMinor), neededStakes),
			"give the player more cash, or lower --stake")
	}
	return pass(name, "the test player has "+r.money(r.balanceMinor))
}

func (r *run) checkSpeed() Result {
	timeout := cmp.Or(r.cfg.Wallet.Timeout, config.DefaultWalletTimeout)
	says := fmt.Sprintf("the slowest transaction took %d ms", r.slowest.Milliseconds())
	if r.slowest > timeout/2 {
		return warn("speed", says, fmt.Sprintf("make the wallet faster: every spin waits for its bet, which is cancelled after %s", timeout))
	}
	return pass("speed", says)
}

// restore cancels the unsettled bets, and evens out the rest with one more round. It does not
// guess if the wallet misreads amounts, or if the difference is too large to come from the checks.
func (r *run) restore(ctx context.Context, openingMinor int64) Result {
	const name = "final balance"
	r.cancelUnsettled(ctx)
	r.unreadable = nil
	r.readBalance(ctx)
	excess := r.balanceMinor - openingMinor
	if r.exact && r.unreadable == nil && excess != 0 && max(excess, -excess) <= neededStakes*r.cfg.StakeMinor {
		// Neither amount is zero, because the wallet may refuse that.
		if bet := r.newBet(1 + max(excess, 0)); r.send(ctx, bet).err == nil {
			r.send(ctx, winOf(bet, 1+max(-excess, 0)))
		}
		r.cancelUnsettled(ctx)
	}
	correct := fmt.Sprintf("set the test player's balance to %s in the casino's back office", r.money(openingMinor))
	switch {
	case r.unreadable != nil:
		return fail(name, "it cannot be read: "+pam.Describe(r.unreadable), correct)
	case r.balanceMinor != openingMinor:
		return fail(name, "the test player is left with "+r.money(r.balanceMinor), correct+", and check that nobody else uses the account")
	}
	return pass(name, "the test player has "+r.money(openingMinor)+" again")
}

func (r *run) cancelUnsettled(ctx context.Context) {
	for id, bet := range r.unsettled {
		r.send(ctx, cancellationOf(bet))
		delete(r.unsettled, id)
	}
}
