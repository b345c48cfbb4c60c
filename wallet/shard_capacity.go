package wallet

import "math"

// Limits that fill up over time. MaxOwnCurrencies applies to an operator, and MaxContributedMinor
// to what one shard puts into one pot.
const (
	MaxOwnCurrencies    = maxCurrencies
	MaxContributedMinor = maxContributedMinor
	// MaxOfferedGames and MaxSettingsBytes also apply to an operator.
	MaxOfferedGames  = maxOfferedGames
	MaxSettingsBytes = maxSettingsBytes
)

// HouseExtent says how far an operator's house accounts in one currency are from zero.
type HouseExtent struct {
	Operator, Currency string
	// Minor is the largest absolute balance. A posting that would take it past 64 bits is refused.
	Minor int64
}

// HouseExtents returns the extent of each operator and currency, in no particular order.
func (s *Shard) HouseExtents() []HouseExtent {
	extents := make([]HouseExtent, 0, len(s.books))
	for of, b := range s.books {
		e := HouseExtent{Operator: of.operator, Currency: of.currency}
		for _, account := range b.accounts {
			e.Minor = max(e.Minor, account.minor, -max(account.minor, -math.MaxInt64))
		}
		extents = append(extents, e)
	}
	return extents
}
