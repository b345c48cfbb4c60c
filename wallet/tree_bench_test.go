package wallet

import (
	"math/rand/v2"
	"testing"
)

// BenchmarkState does what a deposit does to a shard's state: it looks up a new
// transaction beside 500,000 others and keeps it, and updates one of 10,000 wallets.
func BenchmarkState(b *testing.B) {
	generations := &generations{now: 1}
	r := rand.New(rand.NewPCG(1, 2))
	b.Run("new cash key", func(b *testing.B) {
		l, value := &keyLog{generations: generations}, make([]byte, 29)
		for range 500_000 {
			l.add(randomID(r), value)
		}
		b.ReportAllocs()
		for b.Loop() {
			id := randomID(r)
			if _, ok := l.find(&id); ok {
				b.Fatal("a key twice")
			}
			l.add(id, value)
		}
	})
	b.Run("wallet", func(b *testing.B) {
		wallets := &tree{generations: generations}
		var ids []ID
		for range 10_000 {
			ids = append(ids, randomID(r))
			wallets.put(ids[len(ids)-1], make([]byte, 150))
		}
		b.ReportAllocs()
		for b.Loop() {
			id := ids[r.IntN(len(ids))]
			wallets.put(id, wallets.get(id))
		}
	})
}
