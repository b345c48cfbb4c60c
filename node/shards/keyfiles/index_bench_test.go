package keyfiles

import (
	"fmt"
	"testing"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// BenchmarkFind looks up the two keys of a new payment, and those of an old one. 136 full files
// hold the ids of a shard in the sizing guide's example.
func BenchmarkFind(b *testing.B) {
	s := newShelf(b, 1)
	s.records = nil // they would not fit into memory
	s.addWithRecords(136, wallet.MaxKeyFileKeys)
	began := time.Now()
	s.must(s.update())
	cachedBytes := 0
	for _, r := range *s.runs.Load() {
		cachedBytes += len(r.top)
	}
	indexing := time.Since(began)
	for _, used := range []bool{false, true} {
		b.Run(fmt.Sprint("used=", used), func(b *testing.B) {
			for b.Loop() {
				key := s.newKey()
				for key[0]|key[1] == 0 { // one id is rarely used by many wallets
					key = s.newKey()
				}
				if used {
					key = s.keys[s.r.IntN(len(s.keys))]
				}
				other := key
				other[8] ^= 0x55
				check := &wallet.KeyCheck{Unused: []wallet.ID{other, key}, HasRecords: true}
				if err := s.Find(s.files, check); err != nil || len(check.Found) > 0 != used {
					b.Fatalf("found %d records: %v", len(check.Found), err)
				}
			}
			b.ReportMetric(indexing.Seconds(), "indexing-s")
			b.ReportMetric(float64(cachedBytes)/1e3, "cached-kB")
		})
	}
}
