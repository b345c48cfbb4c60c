package dirty

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// Both versions restore exactly the marked cards and their margins, and write nothing outside the memory.
func TestRestoreCards(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for name, restore := range map[string]func(cards, data, snapshot []byte){"here": restoreCards, "generic": restoreCardsGeneric} {
		for round := range 60 {
			size := round % 4 * pageBytes
			snapshot, got, want := make([]byte, size), make([]byte, size+2*cardBytes), make([]byte, size+2*cardBytes)
			_, _ = rand.NewChaCha8([32]byte{byte(round)}).Read(snapshot)
			cards := make([]byte, size/cardBytes)
			for card := range cards {
				if atEdge := card == 0 || card == len(cards)-1; random.IntN(1<<(round%9)) == 0 || atEdge && random.IntN(2) == 0 {
					cards[card] = marked
					from, to := max(card*cardBytes-marginBytes, 0), min((card+1)*cardBytes+marginBytes, size)
					copy(want[cardBytes+from:], snapshot[from:to])
				}
			}
			restore(cards, got[cardBytes:][:size], snapshot)
			if !bytes.Equal(got, want) || bytes.IndexByte(cards, marked) >= 0 {
				t.Fatalf("%s, round %d: the memory differs, or a card is still marked", name, round)
			}
		}
	}
}
