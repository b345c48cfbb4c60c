package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/wallet"
)

// fallbackCurrency is used if there is neither --currency nor a wallet that the token may read.
// That is safe only in calls whose currency the ledger compares with the wallet's.
const fallbackCurrency = "EUR"

const (
	codeUnknownWallet = string(wallet.CodeUnknownWallet)
	codeWrongCurrency = string(wallet.CodeWrongCurrency)
	codeUnknownPlayer = "unknown_player"
	codeWrongOperator = "wrong_operator"
	codeWrongRole     = "wrong_role"
)

var errSeveralWallets = errors.New("the player has several wallets")

// walletName is the argument with which a user names a wallet: its id, or its player's.
type walletName struct {
	// reader has its own handle, so that its retries do not count as those of a payment.
	reader *client.Operator
	text   string
	// currency is the value of --currency, if there is one.
	currency string
}

// namedWallet is what a walletName stands for. The currency is empty if it is not known.
type namedWallet struct{ id, currency string }

func nameWallet(file *clusterfile.File, c *client.Client, text, currency string) walletName {
	return walletName{reader: c.Operator(file.OperatorToken), text: file.Wallet(text), currency: currency}
}

// call runs do for the wallet. A wallet's id needs no look-up, so that it works with any token,
// and while the player directory is unreachable. But a player's id can have the same form, so do
// runs a second time if there is no such wallet, and there is such a player.
func (n walletName) call(ctx context.Context, do func(namedWallet) error) error {
	var unknownWallet error
	if _, notAnID := wallet.ParseID(n.text); notAnID == nil {
		err := do(namedWallet{n.text, n.currency})
		if client.CodeOf(err) != codeUnknownWallet || client.EffectOf(err) != client.NotApplied {
			return err
		}
		unknownWallet = err
	}
	found, err := n.ofPlayer(ctx)
	switch {
	case err == nil:
		return do(found)
	case unknownWallet != nil && !errors.Is(err, errSeveralWallets):
		return unknownWallet
	}
	return err
}

// callWithCurrency is like call, for a request with an amount, whose currency the ledger checks.
func (n walletName) callWithCurrency(ctx context.Context, do func(namedWallet) error) error {
	return n.call(ctx, func(w namedWallet) error {
		if w.currency != "" {
			return do(w)
		}
		currency, unread := n.currencyOf(ctx, w.id)
		if unread == nil {
			return do(namedWallet{w.id, currency})
		}
		if client.CodeOf(unread) == codeUnknownWallet || client.EffectOf(unread) != client.NotApplied {
			return unread
		}
		// The token may still be good for the call itself. Even an expired one gets the result of
		// a payment that an earlier run has booked (PROTOCOL 9).
		err := do(namedWallet{w.id, fallbackCurrency})
		if err != nil && client.CodeOf(err) != client.CodeOf(unread) {
			return fmt.Errorf("%w (your token cannot read the wallet: pass --currency unless it is in %s)",
				err, fallbackCurrency)
		}
		return err
	})
}

// callChecked is like call, for a request that the ledger does not see. It first checks that the
// wallet exists and has the currency. checked is false if the token may not read wallets.
func (n walletName) callChecked(ctx context.Context, do func(w namedWallet, checked bool) error) error {
	return n.call(ctx, func(w namedWallet) error {
		currency, err := n.currencyOf(ctx, w.id)
		switch {
		case client.CodeOf(err) == codeWrongRole:
			return do(w, false)
		case err != nil:
			return err
		case w.currency != "" && w.currency != currency:
			return refusedLocally(codeWrongCurrency, "Check the wallet, or leave out --currency.",
				fmt.Errorf("the wallet holds %s, not %q", currency, w.currency))
		}
		return do(namedWallet{w.id, currency}, true)
	})
}

func (n walletName) currencyOf(ctx context.Context, id string) (string, error) {
	found, err := n.reader.GetWallet(ctx, id, false)
	if client.CodeOf(err) != codeWrongRole {
		return found.GetWallet().GetCurrency(), err
	}
	// The role promotions may not read a wallet, but it may read the wallet's grants.
	grants, err := n.reader.ListFreeRounds(ctx, &edgereelv1.ListFreeRoundsRequest{Wallet: id})
	return grants.GetCurrency(), err
}

// ofPlayer returns the player's only wallet, or the one in the chosen currency.
func (n walletName) ofPlayer(ctx context.Context) (namedWallet, error) {
	player, err := n.reader.ListBlocks(ctx, n.text)
	if client.CodeOf(err) == codeWrongRole {
		return namedWallet{}, refusedLocally(codeWrongRole,
			"Pass the wallet's id, or use a token with the role read-players.",
			fmt.Errorf("%+q is not a wallet's id, and your token cannot look up players", n.text))
	}
	if err != nil {
		return namedWallet{}, err
	}
	var matches []namedWallet
	for _, id := range player.GetWallets() {
		switch currency, err := n.currencyOf(ctx, id); {
		case client.CodeOf(err) == codeUnknownWallet: // it has an id, but was never opened
		case err != nil:
			return namedWallet{}, err
		case n.currency == "" || n.currency == currency:
			matches = append(matches, namedWallet{id, currency})
		}
	}
	if len(matches) != 1 {
		return namedWallet{}, n.noSingleWallet(matches)
	}
	return matches[0], nil
}

func (n walletName) noSingleWallet(matches []namedWallet) error {
	if len(matches) == 0 {
		missing := fmt.Sprintf("%+q is neither a wallet nor a player who has one", n.text)
		if n.currency != "" {
			missing += " in " + printable(n.currency)
		}
		return refusedLocally(codeUnknownPlayer, "Check the id and the cluster. Upper and lower case differ.",
			errors.New(missing))
	}
	var choices []string
	for _, w := range matches {
		choices = append(choices, w.id+" in "+w.currency)
	}
	return usage("%w, so pass the id of one: %s", errSeveralWallets, strings.Join(choices, ", "))
}

// refusedLocally reports the command's own check in the form of a node's refusal.
func refusedLocally(code, hint string, cause error) error {
	return &client.Error{Effect: client.NotApplied, Code: code, Hint: hint, Err: cause}
}
