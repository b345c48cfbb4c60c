package wallet

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// keyLog is an append-only list of idempotency keys and their records, numbered from 0
// in the order they were added. A key has expired if its number is less than
// keyLog.live. Its record is then dropped, but the key is kept until it is offloaded.
// Regardless of the list's length, adding a key costs one random memory access, which
// updates the index.
type keyLog struct {
	// chunks starts with the chunk of first, the oldest key that has not been offloaded.
	// A restored log numbers its keys from 0 again, so no result may depend on a number.
	chunks      []keyChunk
	first       uint64
	count       uint64
	live        uint64
	index       keyIndex
	generations *generations
}

// keyChunk holds up to chunkKeys keys and their concatenated values. Value i ends at
// offset ends[i]. Once all keys of a chunk have expired, values and ends are nil. A
// frozen log shares these slices up to their lengths at the time of the freeze.
type keyChunk struct {
	// age is the value of the copy-on-write counter generations.now when values was
	// allocated. If the shard has been frozen since, a Frozen view may share values,
	// so the slice must be copied before it is modified.
	age    uint64
	keys   []ID
	ends   []uint16
	values []byte
}

// chunkKeys * maxKeyValue must fit into the uint16 offsets of keyChunk.ends.
// valueBytes is the typical size of a value.
const (
	chunkKeys   = 1024
	maxKeyValue = 1 + 16 + 3*10
	valueBytes  = 32
)

func (c *keyChunk) start(i uint64) int {
	if i == 0 {
		return 0
	}
	return int(c.ends[i-1])
}

func (l *keyLog) chunk(number uint64) *keyChunk {
	return &l.chunks[number/chunkKeys-l.first/chunkKeys]
}

func (l *keyLog) key(number uint64) *ID { return &l.chunk(number).keys[number%chunkKeys] }

// value returns a key's packed record, or nil if the key has expired. The slice is
// valid until the log changes.
func (l *keyLog) value(number uint64) []byte {
	if number < l.live {
		return nil
	}
	c, i := l.chunk(number), number%chunkKeys
	return c.values[c.start(i):c.ends[i]]
}

// find returns the position of an idempotency key in the list, and reports whether the
// key is present.
func (l *keyLog) find(id *ID) (number uint64, ok bool) {
	if l.count == 0 {
		return 0, false
	}
	hash := l.index.hash(id)
	p := l.index.page(hash)
	for i := first(hash); p.slots[i] != 0; i = (i + 1) % pageSlots {
		if slot := p.slots[i]; slot>>slotHash == hash && *l.key(slot&slotNumber - 1) == *id {
			return slot&slotNumber - 1, true
		}
	}
	number, ok = l.index.overflow[*id]
	return number, ok
}

// add appends a key, which must not be present yet.
func (l *keyLog) add(id ID, value []byte) {
	if l.count == 0 {
		l.index = newKeyIndex()
	}
	if l.count%chunkKeys == 0 {
		c := keyChunk{age: l.generations.now}
		if l.count > 0 { // the first chunk grows on demand, so that a short log stays small
			c.keys, c.ends, c.values = make([]ID, 0, chunkKeys), make([]uint16, 0, chunkKeys), make([]byte, 0, chunkKeys*valueBytes)
		}
		l.chunks = append(l.chunks, c)
	}
	c := &l.chunks[len(l.chunks)-1]
	c.keys, c.values = append(c.keys, id), append(c.values, value...)
	c.ends = append(c.ends, uint16(len(c.values)))
	l.index.add(id, l.index.hash(&id), l.count)
	l.count++
}

// mark sets bits in the first byte of a value. It does nothing if the key has expired.
func (l *keyLog) mark(number uint64, bits byte) {
	if number < l.live {
		return
	}
	c := l.chunk(number)
	if c.age <= l.generations.frozen {
		c.age, c.values = l.generations.now, append(make([]byte, 0, cap(c.values)), c.values...)
	}
	c.values[c.start(number%chunkKeys)] |= bits
}

// expire drops the record of the oldest live key.
func (l *keyLog) expire() {
	l.live++
	if l.live%chunkKeys == 0 {
		c := l.chunk(l.live - 1)
		c.ends, c.values = nil, nil
	}
}

// drop forgets the count oldest keys.
func (l *keyLog) drop(count uint64) {
	// An index never shrinks, so a new one replaces it when that costs about as much.
	reindex := l.count-l.first <= 3*count
	for range count {
		if key := l.key(l.first); !reindex {
			l.index.remove(key, l.index.hash(key), l.first)
		}
		if l.first++; l.first%chunkKeys == 0 {
			l.chunks[0] = keyChunk{}
			l.chunks = l.chunks[1:]
		}
	}
	l.live = max(l.live, l.first)
	if reindex {
		l.index = newKeyIndex()
		for number := l.first; number < l.count; number++ {
			key := l.key(number)
			l.index.add(*key, l.index.hash(key), number)
		}
	}
}

// frozen returns a read-only copy of the log, without the index, for use by another
// goroutine.
func (l *keyLog) frozen() keyLog {
	return keyLog{chunks: slices.Clone(l.chunks), first: l.first, count: l.count, live: l.live}
}

// sorted returns the numbers from 0 to end-1, sorted by their keys.
func (l *keyLog) sorted(end uint64) []uint64 {
	type place struct{ prefix, number uint64 }
	places := make([]place, 0, end)
	for n := range end {
		places = append(places, place{binary.BigEndian.Uint64(l.key(n)[:]), n})
	}
	slices.SortFunc(places, func(a, b place) int {
		if a.prefix != b.prefix {
			return cmp.Compare(a.prefix, b.prefix)
		}
		return l.key(a.number).compare(l.key(b.number))
	})
	numbers := make([]uint64, 0, end)
	for _, p := range places {
		numbers = append(numbers, p.number)
	}
	return numbers
}

// sortExpired sorts the expired idempotency keys, so that all replicas hold them in
// the same order. Snapshots of format 4 and later depend on that order. Before this
// call, the order can differ between replicas: one that was restored from a format 3
// snapshot has these keys sorted, while the others have them in insertion order.
func (l *keyLog) sortExpired() {
	if l.live == 0 {
		return
	}
	old := *l
	*l = keyLog{generations: l.generations}
	for _, number := range old.sorted(old.live) {
		l.add(*old.key(number), nil)
		l.expire()
	}
	for number := old.live; number < old.count; number++ {
		l.add(*old.key(number), old.value(number))
	}
}
