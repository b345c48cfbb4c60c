package wallet_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// The keys that a reversal adds can expire the payment that it reverses. It is applied in
// every ledger version, wherever the payment is in the expiry queue (PROTOCOL 30). How many
// keys expire is replicated state, so that is checked too.
func TestReverse_OfAnExpiringKey(t *testing.T) {
	const payments = 10
	for version := uint8(1); version <= wallet.Version; version++ {
		for original := range payments {
			t.Run(fmt.Sprintf("version %d, payment %d", version, original), func(t *testing.T) {
				w := newWorld(t)
				if version > 1 {
					w.must(&wallet.Activate{Version: version})
				}
				id := w.open(1, 0)
				for n := range payments {
					w.must(deposit(id, strconv.Itoa(n), 100))
				}
				if w.pass(125 * dayMS); version >= 11 { // only its time decides whether a key has expired
					w.refused(wallet.NotApplied, wallet.CodeKeyExpired, reverse(id, "back", strconv.Itoa(original)))
					return
				}
				if res := w.one(reverse(id, "back", strconv.Itoa(original))); res.BalanceMinor != 900 {
					t.Errorf("the balance is %d, want 900", res.BalanceMinor)
				}
				expired, s := 4, restored(t, w.s)
				if version >= 5 { // a reversal has two keys
					expired = 8
				}
				for n := range payments {
					want := wallet.Booked
					if n < expired {
						want = wallet.Expired
					} else if n == original {
						want = wallet.Reversed
					}
					if got := s.FindTransaction(operator, id, strconv.Itoa(n)).Fate; got != want {
						t.Errorf("payment %d has fate %d, want %d", n, got, want)
					}
				}
			})
		}
	}
}
