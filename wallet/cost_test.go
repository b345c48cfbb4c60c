package wallet

import (
	"encoding/binary"
	"slices"
	"strconv"
	"testing"
)

// checkIndexBounds checks what must hold for any hashes, and returns the mean number of slots
// that a lookup probes.
func checkIndexBounds(t *testing.T, x *keyIndex, keys int) (meanProbes float64) {
	t.Helper()
	if len(x.places) > keys/32 {
		t.Fatalf("the directory has %d entries for %d keys", len(x.places), keys)
	}
	stored, probes := 0, uint64(0)
	for _, p := range slices.Compact(slices.Clone(x.places)) {
		if p.used > fullPage {
			t.Fatalf("a page holds %d keys", p.used)
		}
		for i, slot := range p.slots {
			if slot != 0 {
				stored++
				probes += 1 + (uint64(i)+pageSlots-first(slot>>slotHash))%pageSlots
			}
		}
	}
	if stored+len(x.overflow) != keys {
		t.Fatalf("%d keys are in pages and %d overflowed, want %d in all", stored, len(x.overflow), keys)
	}
	return float64(probes) / float64(stored)
}

// countedID returns an id that is zero except for n, which starts at the given byte.
func countedID(at, n int) (id ID) {
	binary.BigEndian.PutUint32(id[at:], uint32(n))
	return id
}

// No pattern of transaction ids and wallets makes the index larger or its probes longer.
func TestKeyIndex_CostOfPatterns(t *testing.T) {
	const payments = 10_000
	for name, payment := range map[string]func(n int) (ID, string){
		"one id in all wallets":      func(n int) (ID, string) { return countedID(0, n+1), "welcome-bonus" },
		"ids counted in each wallet": func(n int) (ID, string) { return countedID(12, n/4+1), strconv.Itoa(n % 4) },
		"ids counted in one wallet":  func(n int) (ID, string) { return ID{1}, strconv.Itoa(n) },
	} {
		t.Run(name, func(t *testing.T) {
			s := New()
			s.version = Version
			for n := range payments {
				wallet, id := payment(n)
				key := s.cashKey("acme", wallet, id)
				s.keepCash(key, &cashRecord{kind: KindDeposit})
				s.keepReversal(key)
			}
			x := &s.cashKeys.index
			if mean := checkIndexBounds(t, x, 2*payments); mean > 4 || len(x.overflow) != 0 {
				t.Errorf("a lookup probes %.1f slots on average, and %d keys overflowed", mean, len(x.overflow))
			}
		})
	}
}

// A caller who knew the seed could send all keys to one page. They must still be found, in
// bounded memory, and they must not collide on another replica.
func TestKeyIndex_CostOfGroundKeys(t *testing.T) {
	const keys, sharedBits = 2000, 9
	known, other := keyLog{generations: &generations{now: 1}}, keyLog{generations: &generations{now: 1}}
	for n := 0; known.count < keys; n++ {
		if id := countedID(0, n); n == 0 || known.index.hash(&id)>>(hashBits-sharedBits) == 0 {
			if _, found := known.find(&id); found {
				t.Fatalf("new key %s was found", id)
			}
			known.add(id, []byte{1})
			other.add(id, []byte{1})
		}
	}
	checkIndexBounds(t, &known.index, keys)
	if len(known.index.overflow) == 0 || len(other.index.overflow) != 0 {
		t.Errorf("%d keys overflowed with the known seed, %d with another", len(known.index.overflow), len(other.index.overflow))
	}
	// Ordinary keys let the directory grow again, which splits the crowded page.
	for n := range 20 * keys {
		known.add(countedID(12, n+1), []byte{1})
	}
	for want := range known.count {
		if got, found := known.find(known.key(want)); !found || got != want {
			t.Fatalf("key %d is at %d (found: %t)", want, got, found)
		}
	}
}

// Wallet ids are random and directory keys are keyed digests, but the tree does not rely on it.
func TestTree_CostOfPatterns(t *testing.T) {
	const keys, crowd = 7000, maxLeafKeys + 1
	for name, key := range map[string]func(n int) ID{
		"counted at the front": func(n int) ID { return countedID(0, n) },
		"counted at the end":   func(n int) ID { return countedID(12, n) },
		"equal tags":           func(n int) ID { return ID{0: byte(n), 1: byte(n >> 8), 8: byte(n), 9: byte(n >> 8)} },
		"longest prefixes":     func(n int) ID { return ID{0: byte(n / crowd), 15: byte(n % crowd)} },
	} {
		t.Run(name, func(t *testing.T) {
			tr, want := &tree{generations: &generations{now: 1}}, map[ID][]byte{}
			for n := range keys {
				tr.put(key(n), []byte{1})
				want[key(n)] = []byte{1}
			}
			sameTree(t, tr, want)
			nodes := 0
			var visit func(n *node, depth int)
			visit = func(n *node, depth int) {
				if nodes++; depth > keyBytes || n.size > maxLeafKeys {
					t.Fatalf("a node at depth %d holds %d keys", depth, n.size)
				}
				if n.children != nil {
					for _, child := range slices.Compact(slices.Clone(n.children[:])) {
						visit(child, depth+1)
					}
				}
			}
			if visit(tr.root, 0); nodes > 4*keys {
				t.Errorf("%d nodes for %d keys", nodes, keys)
			}
		})
	}
}
