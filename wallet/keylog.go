package wallet

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// keyLog holds transaction ids and what they came to, in order of time. Numbers
// count them from 0. The first live of them have expired: only their keys stay,
// for ever. What is new goes to the end, so a key that was never seen costs one
// random place in memory, that of the index, whatever number of them there is.
type keyLog struct {
	chunks []keyChunk
	count  uint64
	live   uint64
	index  keyIndex
	ages   *ages
}

// keyChunk has chunkKeys keys and their values one behind the other. A frozen log
// shares its memory up to the lengths of that moment. Value i ends at ends[i]; once
// all keys of a chunk have expired it has neither values nor ends.
type keyChunk struct {
	// age is that of values, which may change in place only after the last freeze.
	age    uint64
	keys   []ID
	ends   []uint16
	values []byte
}

// chunkKeys keys with values of at most maxKeyValue bytes fill less than ends can
// say; valueBytes is what most values take.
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

func (l *keyLog) key(number uint64) *ID {
	return &l.chunks[number/chunkKeys].keys[number%chunkKeys]
}

// value gives what a key came to, nil where it has expired. It is the log's own
// memory, good until the log changes.
func (l *keyLog) value(number uint64) []byte {
	if number < l.live {
		return nil
	}
	c, i := &l.chunks[number/chunkKeys], number%chunkKeys
	return c.values[c.start(i):c.ends[i]]
}

// find gives the number of a key.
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

// add puts a key that is not there yet at the end.
func (l *keyLog) add(id ID, value []byte) {
	if l.count == 0 {
		l.index = newKeyIndex()
	}
	if l.count%chunkKeys == 0 {
		c := keyChunk{age: l.ages.now}
		if l.count > 0 { // a log of a few keys stays small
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
	c := &l.chunks[number/chunkKeys]
	if c.age <= l.ages.frozen {
		c.age, c.values = l.ages.now, append(make([]byte, 0, cap(c.values)), c.values...)
	}
	c.values[c.start(number%chunkKeys)] |= bits
}

// expire lets go of what the oldest live key came to.
func (l *keyLog) expire() {
	l.live++
	if l.live%chunkKeys == 0 {
		c := &l.chunks[l.live/chunkKeys-1]
		c.ends, c.values = nil, nil
	}
}

// frozen gives the present log without its index, for another goroutine to read.
func (l *keyLog) frozen() keyLog {
	return keyLog{chunks: slices.Clone(l.chunks), count: l.count, live: l.live}
}

// sorted gives the numbers of the first keys up to end in order of the keys.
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

// settle puts the expired keys in the order in which a replica has them that
// restored a snapshot of format 3.
func (l *keyLog) settle() {
	if l.live == 0 {
		return
	}
	old := *l
	*l = keyLog{ages: l.ages}
	for _, number := range old.sorted(old.live) {
		l.add(*old.key(number), nil)
		l.expire()
	}
	for number := old.live; number < old.count; number++ {
		l.add(*old.key(number), old.value(number))
	}
}
