package rounds_test

import (
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/wallet"
)

// Journals and clients depend on this number.
func TestHostAndLedgerShareTheDenominator(t *testing.T) {
	for _, got := range []int64{gamelogic.FractionsPerMinor, wallet.FractionsPerMinor} {
		if got != 8_799_558_768_000_000 {
			t.Errorf("the denominator is %d", got)
		}
	}
}
