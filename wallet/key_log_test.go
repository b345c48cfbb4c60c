package wallet

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"testing"
)

func randomID(r *rand.Rand) (id ID) {
	binary.BigEndian.PutUint64(id[:], r.Uint64())
	binary.BigEndian.PutUint64(id[8:], r.Uint64())
	return id
}

// TestKeyLog_Oracle holds a log against plain lists while keys are added, marked
// and expired, with freezes that are read back at the end.
func TestKeyLog_Oracle(t *testing.T) {
	type held struct {
		log    keyLog
		keys   []ID
		values [][]byte
		live   int
	}
	same := func(h *held) {
		t.Helper()
		if h.log.count != uint64(len(h.keys)) || h.log.live != uint64(h.live) {
			t.Fatalf("%d keys, %d expired; want %d and %d", h.log.count, h.log.live, len(h.keys), h.live)
		}
		for i, id := range h.keys {
			if *h.log.key(uint64(i)) != id {
				t.Fatalf("key %d of %d is another one", i, len(h.keys))
			}
			if got := h.log.value(uint64(i)); i < h.live && got != nil || i >= h.live && !bytes.Equal(got, h.values[i]) {
				t.Fatalf("key %d of %d came to %x, want %x", i, len(h.keys), got, h.values[i])
			}
		}
	}
	r := rand.New(rand.NewPCG(7, 1))
	now := held{log: keyLog{generations: &generations{now: 1}}}
	var frozen []held
	for range 60_000 {
		switch n := r.IntN(100); {
		case n < 70:
			id, value := randomID(r), make([]byte, 1+r.IntN(maxKeyValue))
			value[0] = 1
			if _, ok := now.log.find(&id); ok {
				t.Fatal("a new key was found")
			}
			now.log.add(id, value)
			now.keys, now.values = append(now.keys, id), append(now.values, value)
		case n < 90 && now.live < len(now.keys):
			now.log.expire()
			now.live++
		case n < 92 && now.live > 0:
			now.log.mark(uint64(r.IntN(now.live)), cashReversed) // nothing is left to mark
		case now.live < len(now.keys):
			at := now.live + r.IntN(len(now.keys)-now.live)
			now.log.mark(uint64(at), cashReversed)
			now.values[at] = bytes.Clone(now.values[at])
			now.values[at][0] |= cashReversed
		}
		if r.IntN(3000) == 0 {
			frozen = append(frozen, held{now.log.frozen(), now.keys, append([][]byte(nil), now.values...), now.live})
			now.log.generations.frozen = now.log.generations.now
			now.log.generations.now++
		}
	}
	same(&now)
	for i := range frozen {
		same(&frozen[i])
	}
	if len(frozen) < 5 || now.log.index.depth < 5 || now.live < 2*chunkKeys {
		t.Fatalf("%d freezes, depth %d, %d expired: too little happened", len(frozen), now.log.index.depth, now.live)
	}
	now.log.sortExpired()
	for i, id := range now.keys {
		number, ok := now.log.find(&id)
		if !ok || i >= now.live && number != uint64(i) || i < now.live && number >= uint64(now.live) {
			t.Fatalf("key %d is at %d (%v) after settling", i, number, ok)
		}
	}
	for i := 1; i < now.live; i++ {
		if now.log.key(uint64(i-1)).compare(now.log.key(uint64(i))) >= 0 {
			t.Fatalf("expired key %d is out of order", i)
		}
	}
}

// TestKeyIndex_SharedHashes adds keys whose hashes are equal, in groups of four or all of them.
func TestKeyIndex_SharedHashes(t *testing.T) {
	const keys = 4000
	for _, sharing := range []uint64{4, keys} {
		x := newKeyIndex()
		for n := range uint64(keys) {
			x.add(ID{byte(n), byte(n >> 8)}, n/sharing<<3, n)
		}
		checkIndexBounds(t, &x, keys)
	}
}

// A log that drops its expired keys finds exactly the others, and its memory stops growing.
func TestKeyLog_Drop(t *testing.T) {
	r, log := rand.New(rand.NewPCG(7, 2)), keyLog{generations: &generations{now: 1}}
	var keys []ID
	const held = 5000
	for len(keys) < 20*held {
		keys = append(keys, randomID(r))
		log.add(keys[len(keys)-1], []byte{1})
		if len(keys) > held {
			log.expire()
		}
		if r.IntN(500) == 0 {
			log.drop(log.live - log.first)
		}
	}
	for i := range keys {
		if number, found := log.find(&keys[i]); found != (uint64(i) >= log.first) || found && number != uint64(i) {
			t.Fatalf("key %d: found %t at %d, and the first is %d", i, found, number, log.first)
		}
	}
	if len(log.chunks) > 2*held/chunkKeys || len(log.index.places) > 8*held/fullPage {
		t.Errorf("%d chunks and %d places for %d keys", len(log.chunks), len(log.index.places), log.count-log.first)
	}
}
