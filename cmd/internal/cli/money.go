package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

// amount formats minor units for display: 12345 with exponent 2 and currency EUR is
// "123.45 EUR".
func amount(minor int64, exponent uint32, currency string) string {
	sign, digits := "", fmt.Sprint(minor)
	if minor < 0 {
		sign, digits = "-", digits[1:]
	}
	places := int(exponent)
	if places == 0 {
		return sign + digits + " " + currency
	}
	if len(digits) <= places {
		digits = strings.Repeat("0", places+1-len(digits)) + digits
	}
	at := len(digits) - places
	return sign + digits[:at] + "." + digits[at:] + " " + currency
}

// currencyLookUpTime limits how long a result waits for the currency in which to print it.
const currencyLookUpTime = 5 * time.Second

// amountsIn returns a formatter for a currency, which may be a brand's own. A failed look-up must
// not hide a command's result, so the formatter then shows minor units, and says so.
func amountsIn(ctx context.Context, o *client.Operator, currency string) func(minor int64) string {
	if !moneytext.IsBuiltIn(currency) {
		ctx, cancel := context.WithTimeout(ctx, currencyLookUpTime)
		defer cancel()
		brands, _ := o.Brands(ctx)
		for _, brand := range brands {
			for _, own := range brand.GetCurrencies() {
				if own.GetCurrency() == currency {
					return func(minor int64) string { return amount(minor, own.GetExponent(), currency) }
				}
			}
		}
	}
	return func(minor int64) string { return moneytext.OfCode(minor, currency) }
}

// amountsOfWallet is like amountsIn, for a command that names no currency.
func amountsOfWallet(ctx context.Context, o *client.Operator, wallet string) func(minor int64) string {
	ctx, cancel := context.WithTimeout(ctx, currencyLookUpTime)
	defer cancel()
	found, err := o.GetWallet(ctx, wallet, false)
	if err != nil {
		return func(minor int64) string { return fmt.Sprintf("%d minor units", minor) }
	}
	return func(minor int64) string {
		return amount(minor, found.GetWallet().GetExponent(), found.GetWallet().GetCurrency())
	}
}
