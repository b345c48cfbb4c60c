package pam

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

// Values of the protocol's fields.
const (
	TypeWithdraw = "WITHDRAW"
	TypeDeposit  = "DEPOSIT"
	TypeCancel   = "CANCEL"
	// PromoPrefix turns each of these types into the one for a promotion.
	PromoPrefix = "PROMO"

	StatusOK    = "OK"
	StatusError = "ERROR"

	// TokenHeader carries the player's token.
	TokenHeader = "X-Player-Token"
)

// Request is the body of POST /players/{id}/transactions.
type Request struct {
	Type          string      `json:"transactionType"`
	Provider      string      `json:"provider"`
	TransactionID string      `json:"providerTransactionId"`
	BetRef        string      `json:"providerBetRef"`
	RoundID       string      `json:"providerRoundId"`
	GameID        string      `json:"providerGameId"`
	Currency      string      `json:"currency"`
	Cash          json.Number `json:"cashAmount"`
	Bonus         json.Number `json:"bonusAmount"`
	Promo         json.Number `json:"promoAmount"`
	Time          time.Time   `json:"transactionDateTime"`
	GameOver      bool        `json:"isGameOver"`
	Promos        []Promo     `json:"promos,omitempty"`
	Jackpots      []Jackpot   `json:"jackpots,omitempty"`
}

// Jackpot names a prize that is included in the cash of a win.
type Jackpot struct {
	Pool   string      `json:"jackpotId"`
	Tier   string      `json:"jackpotReference"`
	Amount json.Number `json:"jackpotAmount"`
}

// Promo marks the transactions of a free round.
type Promo struct {
	Type      string `json:"promoType"`
	Reference string `json:"promoReference,omitempty"`
}

// Response is the body of every response.
type Response struct {
	Status  string       `json:"status"`
	Error   *ErrorDetail `json:"error,omitempty"`
	Balance *Balance     `json:"balance,omitempty"`
	Result  *Result      `json:"transactionResult,omitempty"`
}

// ErrorDetail is part of a response with [StatusError].
type ErrorDetail struct {
	Code    Code   `json:"code"`
	Message string `json:"message"`
}

// Balance holds the amounts of an account. Edgereel uses only the cash.
type Balance struct {
	Cash  json.Number `json:"cashAmount"`
	Bonus json.Number `json:"bonusAmount"`
	Promo json.Number `json:"promoAmount"`
}

// Result is part of the response to a transaction.
type Result struct {
	Balance *Balance `json:"balance,omitempty"`
}

var types = map[wallet.ItemKind]string{wallet.ItemBet: TypeWithdraw, wallet.ItemWin: TypeDeposit, wallet.ItemCancel: TypeCancel}

var promoSuffix = []byte{0xf4, 0xee, 0xf4, 0xee, 0xf4}

// WithPromoTypes marks the id of a free round, so that its transactions get [PromoPrefix]. The id
// decides, because settings change and differ between voters, and Valkyrie's own wallet pays a win
// again if it is repeated with another type.
func WithPromoTypes(id wallet.BetID) wallet.BetID {
	copy(id[len(id)-len(promoSuffix):], promoSuffix)
	return id
}

func newRequest(provider string, currency wallet.Currency, t *Transaction) *Request {
	round := t.Bet.String()
	r := &Request{
		Type: types[t.Kind], Provider: provider, TransactionID: round + "-" + t.Kind.String(), BetRef: round, RoundID: round, GameID: t.Game,
		Currency: currency.Code, Cash: moneytext.Decimal(t.AmountMinor, currency.Exponent), Bonus: "0", Promo: "0",
		Time: t.Time.UTC(), GameOver: t.Kind != wallet.ItemBet,
	}
	if p := t.Prize; p.AmountMinor != 0 {
		r.Jackpots = []Jackpot{{p.Pool, p.Tier, moneytext.Decimal(p.AmountMinor, currency.Exponent)}}
	}
	if t.GrantID != "" {
		if bytes.HasSuffix(t.Bet[:], promoSuffix) {
			r.Type = PromoPrefix + r.Type
		}
		r.Promos = []Promo{{Type: "FREEROUNDS"}}
		if len(t.GrantID) <= maxIDBytes {
			r.Promos[0].Reference = t.GrantID
		}
	}
	return r
}
