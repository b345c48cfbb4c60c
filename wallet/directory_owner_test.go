package wallet_test

import (
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestClaimOfWallet_ContinuesOverPages(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: wallet.Version})
	for n := byte(1); n <= 10; n++ {
		w.must(&wallet.Claim{Operator: operator, Currency: "EUR", Wallet: walletID(n), Lookup: wallet.Hash{n, 31: n}, Identity: []byte{n}, WrappedKey: []byte{2}})
	}
	for n := byte(1); n <= 11; n++ {
		claim, next := w.s.ClaimOfWallet(walletID(n), wallet.ID{}, 3)
		for !next.IsZero() {
			claim, next = w.s.ClaimOfWallet(walletID(n), next, 3)
		}
		if found := claim != nil && claim.Identity[0] == n; found != (n <= 10) {
			t.Errorf("wallet %d has the claim %+v", n, claim)
		}
	}
}
