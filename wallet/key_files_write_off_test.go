package wallet_test

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// A written-off file can hold a deposit whose reversal is still in memory. A second reversal would
// store that key again, and no replica could then restore the shard's snapshots.
func TestKeyFiles_WriteOffOfAReversedDeposit(t *testing.T) {
	for _, retried := range []bool{false, true} {
		t.Run(fmt.Sprint("retried=", retried), func(t *testing.T) {
			w := newWorld(t)
			id := w.open(1, 0)
			w.must(&wallet.Activate{Version: 11}, deposit(id, "paid", 5), reverse(id, "back", "paid"))
			w.must(&wallet.OffloadKeys{File: wallet.KeyFile{Keys: 1, Digest: sha256.Sum256(w.s.NextKeyFile(1))}})
			if retried {
				w.must(w.s.WithNewKeys(deposit(id, "paid", 5)))
			}
			res := w.apply(w.s.WithNewKeys(reverse(id, "again", "paid")))[0]
			if restored(t, w.s); res.Code != wallet.CodeAlreadyReversed {
				t.Errorf("the second reversal returned %+v", res)
			}
		})
	}
}
