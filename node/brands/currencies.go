package brands

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// defaultStakeSpan is the ratio of a currency's maximum stake to its default minimum. It is that of
// the stakes that a page offers on a default cluster.
const defaultStakeSpan = 100_000

// CheckCurrency returns an API error unless the operator can have wallets in a currency. s may be nil.
func (s *Store) CheckCurrency(ctx context.Context, operator, code string) error {
	if _, ok := s.Registered(operator).Currency(code); ok {
		return nil
	}
	added := func(o *wallet.Operator) bool {
		_, ok := o.OwnCurrency(code)
		return ok
	}
	if s != nil && wallet.ValidCurrencyCode(code) && s.anyCopyHas(ctx, operator, added) {
		return nil
	}
	return api.Refuse("unknown_currency", "operator %s has no currency %.16q", operator, code)
}

func checkCurrency(o *wallet.Operator, code string) error {
	if _, known := o.Currency(code); !known {
		return fmt.Errorf("the operator has no currency %.16q: use an ISO 4217 code such as EUR, or ask an administrator to add it with `edgereel operator set`", code)
	}
	return nil
}

// setCurrencies adds or changes the requested currencies. The ledger's checks validate the result.
func setCurrencies(o *wallet.Operator, requested []*edgereelv1.BrandCurrency) error {
	var list []wallet.OperatorCurrency
	for _, m := range requested {
		code := m.GetCurrency()
		held, _ := o.OwnCurrency(code)
		currency, known := o.Currency(code)
		if m.Exponent != nil {
			currency = wallet.Currency{Code: code, Exponent: uint8(min(m.GetExponent(), math.MaxUint8))}
		} else if !known {
			return fmt.Errorf("currency %.16q is new, so it needs an exponent (--decimals)", code)
		}
		maxMinor := cmp.Or(m.GetMaxStakeMinor(), held.MaxStakeMinor)
		if maxMinor == 0 {
			return fmt.Errorf("currency %.16q needs a maximum stake (--max-stake-minor)", code)
		}
		minMinor := cmp.Or(m.GetMinStakeMinor(), held.MinStakeMinor, maxMinor/defaultStakeSpan, 1)
		list = append(list, wallet.OperatorCurrency{Currency: currency, MinStakeMinor: minMinor, MaxStakeMinor: maxMinor})
	}
	o.Settings.Currencies = mergeCurrencies(list, o.Currencies())
	return nil
}

// mergeCurrencies returns a new sorted list of the preferred currencies and the others that they lack.
func mergeCurrencies(preferred, others []wallet.OperatorCurrency) []wallet.OperatorCurrency {
	list := slices.Clone(preferred)
	for _, c := range others {
		if !slices.ContainsFunc(preferred, func(p wallet.OperatorCurrency) bool { return p.Code == c.Code }) {
			list = append(list, c)
		}
	}
	slices.SortFunc(list, func(a, b wallet.OperatorCurrency) int { return cmp.Compare(a.Code, b.Code) })
	return list
}

func currencyMessages(list []wallet.OperatorCurrency) (messages []*edgereelv1.BrandCurrency) {
	for _, c := range list {
		messages = append(messages, &edgereelv1.BrandCurrency{
			Currency: c.Code, Exponent: new(uint32(c.Exponent)), MinStakeMinor: c.MinStakeMinor, MaxStakeMinor: c.MaxStakeMinor,
		})
	}
	return messages
}
