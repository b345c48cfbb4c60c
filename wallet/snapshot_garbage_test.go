package wallet

import (
	"io"
	"math/rand/v2"
	"runtime"
	"testing"
)

// Garbage of a snapshot's size would start a collection, which delays the entries that are being applied.
func TestSnapshot_LeavesLittleGarbage(t *testing.T) {
	wallets, random := &tree{generations: &generations{now: 1}}, rand.NewChaCha8([32]byte{})
	for range 100_000 {
		var id ID
		_, _ = random.Read(id[:])
		wallets.put(id, make([]byte, 100))
	}
	var before, after runtime.MemStats
	out := &blockWriter{out: io.Discard}
	runtime.ReadMemStats(&before)
	err := out.tree(sectionWallets, wallets)
	runtime.ReadMemStats(&after)
	if allocated := int64(after.TotalAlloc - before.TotalAlloc); err != nil || allocated > out.written/4 {
		t.Errorf("writing %d bytes allocated %d: %v", out.written, allocated, err)
	}
}
