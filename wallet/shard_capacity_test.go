package wallet_test

import (
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestHouseExtents_CountANegativeBalance(t *testing.T) {
	w := newWorld2(t)
	w.open(1, 700)
	w.open(2, 50)
	if got, want := w.s.HouseExtents(), []wallet.HouseExtent{{Operator: operator, Currency: "EUR", Minor: 750}}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
