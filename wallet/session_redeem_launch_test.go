package wallet_test

import (
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestRedeem_ForgottenCodesStayUsed(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 6})
	id := w.open(1, 1000)
	before, sizeBytes := w.view(id), len(w.s.Snapshot())
	redeem := func(code, key uint64) *wallet.Redeem {
		return &wallet.Redeem{Wallet: id, Game: "lines", Code: code, KeyDigest: key, ExpiresMS: startMS + 60_000 + int64(code)}
	}
	const codes = 200
	for i := range uint64(codes) {
		w.must(redeem(i^3, 1)) // tabs do not load in the order of their launches
	}
	w.s = restored(t, w.s)
	for code := range uint64(codes) {
		w.refused(wallet.NotApplied, wallet.CodeUsed, redeem(code, 2))
	}
	if res := w.one(redeem(codes-16, 1)); !res.Repeat {
		t.Errorf("a retry returned %+v", res)
	}
	if grown := len(w.s.Snapshot()) - sizeBytes; grown > 300 {
		t.Errorf("%d codes take %d bytes", codes, grown)
	}
	if after := w.view(id); after.Seq != before.Seq || after.LastSeq != before.LastSeq {
		t.Errorf("the redemptions entered the statement: %+v", after)
	}
}
