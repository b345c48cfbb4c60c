// Package moneytext formats amounts for messages.
package moneytext

import (
	"encoding/json"
	"fmt"

	"github.com/edgereel/edgereel/wallet"
)

// Decimal writes minor units as a decimal number of major units.
func Decimal(minor int64, exponent uint8) json.Number {
	return json.Number(wallet.Currency{Exponent: exponent}.Decimal(minor))
}

// Of returns a text such as "12.50 EUR".
func Of(minor int64, currency wallet.Currency) string { return currency.Text(minor) }

// OfCode is like [Of], for a caller that knows only the currency's code. It shows minor units if
// the currency is an operator's own.
func OfCode(minor int64, code string) string {
	if currency, ok := wallet.LookUpCurrency(code); ok {
		return Of(minor, currency)
	}
	return fmt.Sprintf("%d minor units of %s", minor, code)
}

// IsBuiltIn reports whether every operator has the currency with this code.
func IsBuiltIn(code string) bool {
	_, ok := wallet.LookUpCurrency(code)
	return ok
}
