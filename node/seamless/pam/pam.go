// Package pam calls a casino's wallet server, which the industry calls its player account
// management (PAM) system. It speaks version 0.7.0 of Valkyrie's generic PAM API.
package pam

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/wallet"
)

// Limits of the protocol. It allows tokens of 32 to 40 characters, but other lengths do no harm.
const (
	maxIDBytes    = 40
	maxTokenBytes = 255
)

// Player identifies an account at the casino.
type Player struct {
	ID       string
	Token    string
	Currency wallet.Currency
}

// Transaction is a bet, a win or a cancellation. Sending it again changes nothing.
type Transaction struct {
	wallet.ItemID
	Game string
	// GrantID is set in a free round, whose bet is zero.
	GrantID     string
	AmountMinor int64
	Time        time.Time
	// Prize is the part of a win's amount that came from a jackpot.
	Prize Prize
}

// Prize is a jackpot prize, or zero.
type Prize struct {
	Pool, Tier  string
	AmountMinor int64
}

// Receipt confirms a transaction. The protocol does not require it to have the balance.
type Receipt struct {
	BalanceMinor int64
	HasBalance   bool
}

// ErrNotSent is wrapped by the error of a call that cannot have reached the wallet. After any
// error other than this one and a [*Refusal], the transaction may be booked at any time.
var ErrNotSent = errors.New("the request was not sent")

// Refusal is a definite error response.
type Refusal struct{ Code Code }

func (r *Refusal) Error() string { return "the wallet responded with " + string(r.Code) }

// CodeOf returns the code of a [*Refusal] in err's chain, or "".
func CodeOf(err error) Code {
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return refusal.Code
	}
	return ""
}

// CheckLogin returns an error if the protocol cannot carry a player id, a token or a game id.
func CheckLogin(player, token, game string) error {
	switch {
	case player == "" || len(player) > maxIDBytes || player == "." || player == "..":
		return fmt.Errorf("a seamless operator's player id must have 1 to %d bytes, and cannot be one or two dots", maxIDBytes)
	case !isHeaderText(token) || len(token) > maxTokenBytes:
		return fmt.Errorf("casino_token must have 1 to %d printable ASCII characters without spaces", maxTokenBytes)
	case len(game) > maxIDBytes:
		return fmt.Errorf("a seamless operator cannot offer a game whose id has more than %d bytes", maxIDBytes)
	}
	return nil
}

func isHeaderText(text string) bool {
	return text != "" && !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' })
}

// ReadKey returns the bearer key in a file, without the line ending that an editor may have added.
func ReadKey(path string) (string, error) {
	text, err := textfile.ReadFile(path)
	return strings.TrimSpace(string(text)), err
}
