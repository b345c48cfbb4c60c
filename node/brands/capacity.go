package brands

import (
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/telemetry/capacity"
	"github.com/edgereel/edgereel/wallet"
)

// Measure records the brands' use of the limits on currencies and pots. An ended pot without money
// does not count, because its name can be used again.
func Measure(usage capacity.Usage, state *registry.State) {
	taken, contributed := map[string]int64{}, usage.Of(capacity.PotContributions, wallet.MaxContributedMinor)
	for _, pot := range state.Jackpots().Pots {
		_, current := tierOf(state.Operator(pot.ID.Operator), pot.ID)
		if current || pot.FundMinor() > 0 {
			taken[pot.ID.Operator]++
		}
		if current {
			var mostMinor int64
			for _, reading := range pot.Readings {
				mostMinor = max(mostMinor, reading.Minor)
			}
			contributed("pot "+pot.ID.String(), mostMinor)
		}
	}
	pots, currencies := usage.Of(capacity.BrandPots, maxPots), usage.Of(capacity.BrandCurrencies, wallet.MaxOwnCurrencies)
	for _, o := range state.Operators() {
		pots("brand "+o.Operator, taken[o.Operator])
		currencies("brand "+o.Operator, int64(len(o.Currencies())))
	}
}
