package wallet

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// versionCurrencies is the first ledger version in which operators have currencies of their own.
const versionCurrencies = 7

// Currency is a unit of account: a code and the number of digits after the decimal point of
// its minor unit (0 to 8).
type Currency struct {
	Code     string
	Exponent uint8
}

// Decimal writes minor units as a decimal number of major units.
func (c Currency) Decimal(minor int64) string {
	digits, negative := strings.CutPrefix(strconv.FormatInt(minor, 10), "-")
	if places := int(c.Exponent); places > 0 {
		digits = strings.Repeat("0", max(places+1-len(digits), 0)) + digits
		digits = digits[:len(digits)-places] + "." + digits[len(digits)-places:]
	}
	if negative {
		digits = "-" + digits
	}
	return digits
}

// Text writes minor units for a message, such as "12.50 EUR".
func (c Currency) Text(minor int64) string { return c.Decimal(minor) + " " + c.Code }

// LookUpCurrency finds an ISO 4217 currency. [Operator.Currency] also finds the added ones.
func LookUpCurrency(code string) (Currency, bool) { return builtInAt(code, Version) }

func builtInAt(code string, version uint8) (Currency, bool) {
	i, found := slices.BinarySearchFunc(builtInCurrencies[:], code, func(c builtInCurrency, code string) int { return cmp.Compare(c.code, code) })
	if !found || builtInCurrencies[i].since > version {
		return Currency{}, false
	}
	return Currency{builtInCurrencies[i].code, builtInCurrencies[i].exponent}, true
}

// CurrencyCodes returns the sorted codes of the ISO 4217 currencies. A search for a player's
// wallets needs [Shard.CurrencyCodesOf] instead.
func CurrencyCodes() (codes []string) {
	for _, c := range &builtInCurrencies {
		codes = append(codes, c.code)
	}
	return codes
}

// CurrencyCodesOf returns the sorted codes of all currencies in which the shard can have a wallet
// or a directory entry of the operator.
func (s *Shard) CurrencyCodesOf(operator string) []string {
	codes := CurrencyCodes()
	for _, c := range s.operators[operator].Currencies() {
		codes = append(codes, c.Code)
	}
	slices.Sort(codes)
	return slices.Compact(codes)
}

// currency returns the currency for a new wallet of the operator, or a refusal.
func (s *Shard) currency(operator, code string) (Currency, error) {
	if own, ok := s.operators[operator].OwnCurrency(code); ok {
		return own.Currency, nil
	}
	if c, ok := builtInAt(code, s.version); ok {
		return c, nil
	}
	if _, later := LookUpCurrency(code); later {
		return Currency{}, refuse(CodeUnknownCurrency, "currency %s needs a newer ledger version than %d: finish the upgrade", code, s.version)
	}
	return Currency{}, refuse(CodeUnknownCurrency, "operator %s has no currency %.16q", operator, code)
}

// ValidCurrencyCode reports whether code has 2 to 12 capital letters and digits, and starts
// with a letter.
func ValidCurrencyCode(code string) bool {
	for i, c := range code {
		if (c < 'A' || c > 'Z') && (i == 0 || c < '0' || c > '9') {
			return false
		}
	}
	return len(code) >= minCurrencyBytes && len(code) <= maxCurrencyBytes
}
