package wallet

import (
	"cmp"
	"maps"
	"slices"
)

// OperatorCurrency is a currency that an administrator has added to an operator, or an ISO 4217
// currency in which the operator has its own range of stakes.
type OperatorCurrency struct {
	Currency
	// MinStakeMinor applies unless a game's minimum is higher. MaxStakeMinor replaces the
	// cluster's maximum.
	MinStakeMinor int64
	MaxStakeMinor int64
}

func encodeOperatorCurrency(w *writer, c OperatorCurrency) {
	w.string(c.Code)
	w.byte(c.Exponent)
	w.int(c.MinStakeMinor)
	w.int(c.MaxStakeMinor)
}

func decodeOperatorCurrency(r *reader) OperatorCurrency {
	return OperatorCurrency{Currency{r.string(), r.byte()}, r.int(), r.int()}
}

// Currencies returns the operator's own currencies, which callers must not modify. o may be nil.
func (o *Operator) Currencies() []OperatorCurrency { return o.settings().Currencies }

// OwnCurrency finds one of the operator's own currencies. o may be nil.
func (o *Operator) OwnCurrency(code string) (OperatorCurrency, bool) {
	list := o.Currencies()
	if i, found := slices.BinarySearchFunc(list, code, func(c OperatorCurrency, code string) int { return cmp.Compare(c.Code, code) }); found {
		return list[i], true
	}
	return OperatorCurrency{}, false
}

// Currency finds a currency of the operator or of ISO 4217. o may be nil.
func (o *Operator) Currency(code string) (Currency, bool) {
	if own, ok := o.OwnCurrency(code); ok {
		return own.Currency, true
	}
	return LookUpCurrency(code)
}

func checkCurrencies(list []OperatorCurrency) error {
	if len(list) > maxCurrencies {
		return refuse(CodeInvalid, "the operator would have %d currencies of its own; the limit is %d", len(list), maxCurrencies)
	}
	for i, c := range list {
		// A code that ISO assigns later must not make a stored profile invalid.
		switch iso, isISO := builtInAt(c.Code, versionCurrencies); {
		case !ValidCurrencyCode(c.Code):
			return refuse(CodeInvalid, "%.16q is not a currency code: use %d to %d capital letters and digits, starting with a letter", c.Code, minCurrencyBytes, maxCurrencyBytes)
		case i > 0 && c.Code <= list[i-1].Code:
			return refuse(CodeInvalid, "currency %s is listed twice or out of order", c.Code)
		case c.Exponent > maxExponent:
			return refuse(CodeInvalid, "currency %s may have at most %d decimals", c.Code, maxExponent)
		case isISO && c.Exponent != iso.Exponent:
			return exponentChanged(iso)
		case c.MinStakeMinor < 1 || c.MaxStakeMinor < c.MinStakeMinor || c.MaxStakeMinor > maxOwnStakeMinor:
			return refuse(CodeInvalid, "the stakes of %s are %d to %d; they must be a range within 1 to %d", c.Code, c.MinStakeMinor, c.MaxStakeMinor, int64(maxOwnStakeMinor))
		}
	}
	return nil
}

// CheckCurrencies compares a new profile with the current profiles of all operators. It refuses
// to remove a currency, which would hide its wallets from a block, or to give a code a second
// exponent, which would make the sums in that currency meaningless.
func (o *Operator) CheckCurrencies(current map[string]*Operator) error {
	for _, name := range slices.Sorted(maps.Keys(current)) {
		for _, held := range current[name].Currencies() {
			switch c, ok := o.OwnCurrency(held.Code); {
			case ok && c.Exponent != held.Exponent:
				return exponentChanged(held.Currency)
			case !ok && name == o.Operator:
				return refuse(CodeInvalid, "currency %s cannot be removed", held.Code)
			}
		}
	}
	return nil
}

func exponentChanged(c Currency) error {
	return refuse(CodeInvalid, "%s has %d decimals, and that never changes: keep them, or choose another code", c.Code, c.Exponent)
}
