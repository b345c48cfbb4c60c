package brands

import (
	"fmt"

	"github.com/edgereel/edgereel/wallet"
)

// CheckJurisdiction refuses a new jurisdiction that would turn a brand for tests into a real one, or
// the reverse (PROTOCOL 1). It does not ask whether the brand has wallets yet, because one can be
// opened meanwhile, or in a shard that is out of reach.
func CheckJurisdiction(current *wallet.Operator, next string) error {
	name, held := current.Operator, current.Jurisdiction
	wasForTests, isForTests := wallet.IsTestJurisdiction(held), wallet.IsTestJurisdiction(next)
	switch {
	case next == held:
		return nil
	case next == "":
		return fmt.Errorf("operator %s needs a jurisdiction", name)
	case wasForTests && !isForTests:
		return fmt.Errorf("operator %s has the jurisdiction %s and can never become a real brand, because nobody "+
			"may have paid its players' money: create the real brand under another id", name, held)
	case isForTests && !wasForTests:
		return fmt.Errorf("operator %s is a real brand and can never get the jurisdiction %s, which allows money "+
			"that nobody paid: create a brand for tests under another id", name, next)
	}
	return nil
}
