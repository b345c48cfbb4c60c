package wallet

import (
	"bytes"
	"testing"
)

// BenchmarkRestoreFrom reads a snapshot of resting wallets; the figure is for
// one wallet.
func BenchmarkRestoreFrom(b *testing.B) {
	const n = 100_000
	snap := restingShard(n).Snapshot()
	b.ReportAllocs()
	b.ResetTimer()
	for done := 0; done < b.N; done += n {
		if _, err := RestoreFrom(bytes.NewReader(snap)); err != nil {
			b.Fatal(err)
		}
	}
}
