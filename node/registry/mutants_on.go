//go:build mutants

package registry

import (
	"sync/atomic"

	"github.com/edgereel/edgereel/wallet/jackpot"
)

// See mutants_off.go. These variables are set before the first node is created.
var mutantPaidTwice, mutantLostContribution, mutantWithheldPot bool

// mutantFirstLeader is the node that first counted contributions.
var mutantFirstLeader atomic.Pointer[string]

// Mutants returns the switches for this package's deliberate bugs, by name.
func Mutants() map[string]*bool {
	return map[string]*bool{"pot-paid-twice": &mutantPaidTwice, "lost-contribution": &mutantLostContribution, "withheld-pot": &mutantWithheldPot}
}

// mutatePots alters the book or the award that op has produced. Only the withheld pot shows without a fault.
func mutatePots(op *Op, before, after jackpot.Book, award *jackpot.Award) {
	switch {
	case mutantWithheldPot && award == nil:
		for i, pot := range after.Pots {
			after.Pots[i].LeadMinor -= (pot.Total.Minor - before.Pot(pot.ID).Total.Minor) / 2
		}
	case mutantPaidTwice && award != nil && *award == before.Last[award.Shard] && op.AwardPot.Claims[0].Tier.CapMinor == 0:
		award.ToMinor = after.Pot(award.Pot).Total.Minor
	case mutantLostContribution && award == nil && op.CountPots.Opens == "":
		if mutantFirstLeader.CompareAndSwap(nil, new(op.Person)); *mutantFirstLeader.Load() == op.Person {
			return
		}
		for i, pot := range after.Pots {
			after.Pots[i].Total = before.Pot(pot.ID).Total
		}
	}
}
