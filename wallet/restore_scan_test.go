package wallet

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// directoryWith returns a shard with random claims and blocked players, and those players in order.
func directoryWith(t *testing.T, claims, blocked int) (*Shard, []Hash) {
	t.Helper()
	s, random := New(), rand.NewChaCha8([32]byte{})
	if _, err := (&Activate{Version: Version}).apply(s); err != nil {
		t.Fatal(err)
	}
	var players []Hash
	for i := range claims + blocked {
		var lookup Hash
		_, _ = random.Read(lookup[:])
		if i < claims {
			s.keepClaim(&Claim{Operator: "acme", Currency: "EUR", Wallet: ID{1}, Lookup: lookup, Identity: lookup[:], WrappedKey: lookup[:]})
			continue
		}
		op := &Block{Meta: Meta{Actor: "test", Reason: "a test"}, Lookup: lookup, Key: "k", Person: "ann", Blocked: BlockedPlay, Number: 1}
		if _, err := op.apply(s); err != nil {
			t.Fatal(err)
		}
		players = append(players, lookup)
	}
	slices.SortFunc(players, compareHash)
	return s, players
}

// A caller holds the shard's lock for each page, so a page must not start at the beginning of
// the directory. The test corrupts an entry before each page, which would fail such a scan.
func TestPlayerBlocksAfter_ReadsNoEarlierEntry(t *testing.T) {
	s, want := directoryWith(t, 2000, 300)
	var got []Hash
	for after := (Hash{}); ; {
		page, err := s.PlayerBlocksAfter(after, 7)
		if err != nil {
			t.Fatalf("the page after %d players: %v", len(got), err)
		}
		if len(page) == 0 {
			break
		}
		players := slices.SortedFunc(maps.Keys(page), compareHash)
		got, after = append(got, players...), players[len(players)-1]
		if players[0] != after {
			s.persons.put(ID(players[0][:16]), []byte{1})
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the pages have %d players, want all %d in order", len(got), len(want))
	}
}
