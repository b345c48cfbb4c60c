// Package sandbox is a casino's wallet server with play money, for development and tests. It
// keeps its books in memory, and has the habits that an independent server was seen to have:
//
//  1. A bet that arrives after its cancellation is debited. Repeating the cancellation refunds it.
//  2. A repeated bet that took the whole balance is refused, although it is booked.
//  3. A bet that is repeated after its cancellation gets OK without a debit, and its win is refused.
//  4. A known transaction id with another amount gets OK and moves nothing.
//  5. Balances look like 1002.6999999999999.
package sandbox

import (
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
)

// Entry is a booked transaction.
type Entry struct {
	// Type is pam.TypeWithdraw, pam.TypeDeposit or pam.TypeCancel.
	Type                         string
	TransactionID, RoundID, Game string
	Player                       string
	Currency                     wallet.Currency
	AmountMinor                  int64
	Time                         time.Time
	// Prize is the part of a win that was named as a jackpot.
	Prize pam.Prize `json:",omitzero"`
}

type account struct {
	player       string
	currency     wallet.Currency
	balanceMinor int64
}

// session is what a token stands for.
type session struct {
	*account
	expired bool
}

// Wallet is an [net/http.Handler]. It is safe for concurrent use.
type Wallet struct {
	key string

	mu sync.Mutex
	// accounts is keyed by token. rounds has the entries of each round, by type.
	accounts map[string]*session
	rounds   map[string]map[string]Entry
	entries  []Entry
	topUps   map[string]TopUp
	requests int
	strict   bool
}

// New returns a wallet without accounts that requires a bearer key.
func New(key string) *Wallet {
	return &Wallet{key: key, accounts: map[string]*session{}, rounds: map[string]map[string]Entry{}, topUps: map[string]TopUp{}}
}

// Token returns the token of a player's account in a currency.
func Token(player, currency string) string { return pamToken(player + "\x00" + currency) }

// Deposit adds to a player's balance. It opens the account if necessary, and returns its token.
func (w *Wallet) Deposit(player string, currency wallet.Currency, amountMinor int64) (token string) {
	token = Token(player, currency.Code)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.accounts[token] == nil {
		w.accounts[token] = &session{account: &account{player: player, currency: currency}}
	}
	w.accounts[token].balanceMinor += amountMinor
	return token
}

// Login returns another token for the account of a known token. The same name gives the same token.
func (w *Wallet) Login(token, name string) string {
	other := pamToken(token + name)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.accounts[other] = &session{account: w.accounts[token].account}
	return other
}

// SetStrict makes the wallet also refuse wins and cancellations with an expired token, which
// the protocol allows.
func (w *Wallet) SetStrict(strict bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.strict = strict
}

// SetExpired makes a token invalid for bets and balances, or valid again.
func (w *Wallet) SetExpired(token string, expired bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a := w.accounts[token]; a != nil {
		a.expired = expired
	}
}

// BalanceMinor returns the balance of a token's account, or 0 if there is none.
func (w *Wallet) BalanceMinor(token string) int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a := w.accounts[token]; a != nil {
		return a.balanceMinor
	}
	return 0
}

// Entries returns the booked transactions in order.
func (w *Wallet) Entries() []Entry {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.entries)
}

// Requests returns the number of requests that have arrived.
func (w *Wallet) Requests() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.requests
}

// book applies a transaction, or returns the code of its refusal. The caller holds w.mu.
func (w *Wallet) book(a *session, req *pam.Request, amountMinor int64, prize pam.Prize) pam.Code {
	round := w.rounds[req.RoundID]
	bet, hasBet := round[pam.TypeWithdraw]
	_, repeated := round[req.Type]
	_, won := round[pam.TypeDeposit]
	_, cancelled := round[pam.TypeCancel]
	switch {
	case req.Currency != a.currency.Code:
		return pam.WrongCurrency
	case amountMinor < 0:
		return pam.NegativeStake
	case (req.Type == pam.TypeWithdraw || w.strict) && a.expired:
		return pam.SessionExpired
	case req.Type == pam.TypeWithdraw && amountMinor > a.balanceMinor:
		return pam.CashOverdraft
	case hasBet && bet.Player != a.player:
		return pam.Duplicate
	case repeated:
		return ""
	case req.Type == pam.TypeWithdraw:
		a.balanceMinor -= amountMinor
		w.rounds[req.RoundID] = map[string]Entry{}
	case !hasBet && req.Type == pam.TypeCancel:
		return pam.CancelNotFound
	case !hasBet:
		return pam.TransactionNotFound
	case won:
		return pam.AlreadySettled
	case cancelled:
		return pam.AlreadyCancelled
	case req.Type == pam.TypeCancel:
		amountMinor = bet.AmountMinor
		fallthrough
	default:
		a.balanceMinor += amountMinor
	}
	entry := Entry{req.Type, req.TransactionID, req.RoundID, req.GameID, a.player, a.currency, amountMinor, req.Time, prize}
	w.rounds[req.RoundID][req.Type], w.entries = entry, append(w.entries, entry)
	return ""
}
