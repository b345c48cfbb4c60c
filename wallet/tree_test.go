package wallet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestTree_Oracle holds a tree against a map, with freezes that are read back
// after hundreds of changes, and against the order that an insertion of the
// same keys in ascending order gives.
func TestTree_Oracle(t *testing.T) {
	for seed := range uint64(8) {
		r := rand.New(rand.NewPCG(seed, 1))
		generations := &generations{now: 1}
		tr, want := &tree{generations: generations}, map[ID][]byte{}
		type frozen struct {
			t    tree
			want map[ID][]byte
		}
		var held []frozen
		for step := range 20_000 {
			id := randomKey(r, seed)
			switch n := r.IntN(100); {
			case n < 8:
				tr.drop(id)
				delete(want, id)
			case n < 98:
				v := make([]byte, 1+r.IntN(1<<r.IntN(11)))
				binary.BigEndian.PutUint16(append(v, 0)[:2], uint16(step))
				tr.put(id, v)
				want[id] = v
			case step%50 == 0:
				held = append(held, frozen{*tr, maps.Clone(want)})
				generations.frozen = generations.now
				generations.now++
			}
			if got := tr.get(id); !bytes.Equal(got, want[id]) {
				t.Fatalf("seed %d step %d: %s is %x, want %x", seed, step, id, got, want[id])
			}
		}
		sameTree(t, tr, want)
		for i := range held {
			sameTree(t, &held[i].t, held[i].want)
		}
		loaded := &tree{generations: generations}
		load := loader{t: loaded}
		_ = tr.ascend(func(id ID, v []byte) error { load.add(id, v); return nil })
		load.flush()
		sameTree(t, loaded, want)
		for range 3000 {
			id := randomKey(r, seed)
			loaded.put(id, []byte{1, 2, 3})
			want[id] = []byte{1, 2, 3}
		}
		sameTree(t, loaded, want)
		if len(held) == 0 || tr.root.children == nil {
			t.Fatalf("seed %d: %d freezes, the root is a leaf %v", seed, len(held), tr.root.children == nil)
		}
	}
}

// randomKey draws from dense, sparse and ascending keys, by seed.
func randomKey(r *rand.Rand, seed uint64) (id ID) {
	switch seed % 3 {
	case 0:
		binary.BigEndian.PutUint64(id[:], r.Uint64N(3000)*0x9e3779b97f4a7c15)
	case 1:
		binary.BigEndian.PutUint64(id[8:], r.Uint64N(9000))
	default:
		binary.BigEndian.PutUint64(id[4:], r.Uint64N(3000)<<40)
	}
	return id
}

func sameTree(t *testing.T, tr *tree, want map[ID][]byte) {
	t.Helper()
	keys := slices.SortedFunc(maps.Keys(want), func(a, b ID) int { return bytes.Compare(a[:], b[:]) })
	at := 0
	err := tr.ascend(func(id ID, v []byte) error {
		if at >= len(keys) || id != keys[at] || !bytes.Equal(v, want[id]) {
			return errors.New(id.String())
		}
		at++
		return nil
	})
	if err != nil || at != len(keys) || tr.count != len(keys) {
		t.Fatalf("the tree has %d keys (%d visited, %v), want %d", tr.count, at, err, len(keys))
	}
}
