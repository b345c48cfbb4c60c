package wallet

import "hash/maphash"

// keyIndex maps keys to their numbers in a keyLog by extendible hashing. The leading bits of
// a key's hash select a page, which is probed linearly. A full page is split in two, so the
// index grows without ever rehashing more than one page.
//
// The seed is random in each process, so callers cannot compute colliding keys. The layout
// therefore differs between replicas, and no result may depend on it. The cost is bounded
// even if hashes do collide: a page never holds more than fullPage keys, and the directory
// grows only in proportion to the number of keys.
type keyIndex struct {
	seed maphash.Seed
	// places is the directory, indexed by the first depth bits of a hash. A page with
	// a smaller depth appears at every index that starts with its prefix.
	depth  uint8
	places []*indexPage
	// overflow holds the keys whose page was full and could not be split. It stays nil as
	// long as hashes are spread evenly.
	overflow map[ID]uint64
	keys     uint64
}

// indexPage is a 4 KiB hash table. Each slot holds a key's hash in the high bits and
// its number plus one in the low bits. A free slot is 0.
type indexPage struct {
	depth uint8
	used  uint16
	slots [pageSlots]uint64
}

const (
	pageSlots = 511
	// fullPage leaves a quarter of the slots free. Every probe ends at a free slot.
	fullPage = pageSlots * 3 / 4
	// minKeysPerPlace is how many keys the index must hold for each directory entry before
	// the directory may double. With evenly spread hashes it holds about 300.
	minKeysPerPlace = 64
	// A 28-bit hash leaves 36 bits of a slot for the key's position in the keyLog.
	// That allows 68 billion keys, more than fit into memory.
	hashBits   = 28
	slotHash   = 64 - hashBits
	slotNumber = 1<<slotHash - 1
)

func newKeyIndex() keyIndex {
	return keyIndex{seed: maphash.MakeSeed(), places: []*indexPage{{}}}
}

// hash hashes all 16 bytes of a key. The first half would not be enough, because it is
// the same for all wallets that use the same transaction id.
func (x *keyIndex) hash(id *ID) uint64 { return maphash.Bytes(x.seed, id[:]) >> slotHash }

func (x *keyIndex) page(hash uint64) *indexPage { return x.places[hash>>(hashBits-x.depth)] }

// first returns the slot at which probing for a hash starts. The leading bits alone
// cannot choose the slot, because they are the same for all hashes on a page. The
// multiplication therefore mixes the other bits into them. Shifting the shared bits
// out instead would require reading the page's depth, which costs a second cache miss.
func first(hash uint64) uint64 {
	const odd = 0x9e3779b // 2^28 divided by the golden ratio
	return (hash * odd & (1<<hashBits - 1)) * pageSlots >> hashBits
}

// add records an idempotency key's position in the keyLog.
func (x *keyIndex) add(id ID, hash, number uint64) {
	x.keys++
	p := x.page(hash)
	for p.used >= fullPage {
		if p.depth == x.depth && (x.depth == hashBits || x.keys <= minKeysPerPlace<<x.depth) {
			if x.overflow == nil {
				x.overflow = map[ID]uint64{}
			}
			x.overflow[id] = number
			return
		}
		x.split(p, hash)
		p = x.page(hash)
	}
	p.put(hash<<slotHash | (number + 1))
}

// remove forgets a key that add has recorded.
func (x *keyIndex) remove(id *ID, hash, number uint64) {
	x.keys--
	p, i := x.page(hash), first(hash)
	for p.slots[i] != hash<<slotHash|(number+1) {
		if p.slots[i] == 0 {
			delete(x.overflow, *id)
			return
		}
		i = (i + 1) % pageSlots
	}
	p.take(i)
	// A probe ends at a free slot, so the keys behind the new one must be placed again.
	for i = (i + 1) % pageSlots; p.slots[i] != 0; i = (i + 1) % pageSlots {
		p.put(p.take(i))
	}
}

func (p *indexPage) take(i uint64) (slot uint64) {
	slot, p.slots[i] = p.slots[i], 0
	p.used--
	return slot
}

func (p *indexPage) put(slot uint64) {
	i := first(slot >> slotHash)
	for p.slots[i] != 0 {
		i = (i + 1) % pageSlots
	}
	p.slots[i] = slot
	p.used++
}

// split divides page p in two by the first hash bit after the page's prefix. The hash
// argument locates p in the directory, so it must map to p.
func (x *keyIndex) split(p *indexPage, hash uint64) {
	if p.depth == x.depth {
		places := make([]*indexPage, 2*len(x.places))
		for i := range places {
			places[i] = x.places[i/2]
		}
		x.places, x.depth = places, x.depth+1
	}
	slots, upper := p.slots, &indexPage{depth: p.depth + 1}
	bit := uint64(1) << (63 - p.depth)
	*p = indexPage{depth: p.depth + 1}
	for _, slot := range slots {
		switch {
		case slot == 0:
		case slot&bit != 0:
			upper.put(slot)
		default:
			p.put(slot)
		}
	}
	span := len(x.places) >> p.depth
	first := int(hash>>(hashBits-x.depth)) &^ (2*span - 1)
	for i := first + span; i < first+2*span; i++ {
		x.places[i] = upper
	}
}
