package wallet

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// Size limits of a leaf. The first write after a freeze copies a whole leaf, and
// resizing a value shifts the rest of it, so leaves are kept to a few kilobytes.
const (
	maxLeafKeys  = 34
	maxLeafBytes = 4 << 10
)

// generations holds the counters that implement copy-on-write for all trees of a
// shard. Each tree node stores the value of now at its creation as its age. A node may
// be modified in place only if its age is greater than frozen, which means that it was
// created after the last Freeze. Older nodes are copied first, even if the Frozen view
// has been released. Tracking releases would need synchronisation, and one copy per
// snapshot is cheap.
type generations struct{ now, frozen uint64 }

// tree is a copy-on-write radix tree with 16-byte keys, which are digests or random
// ids. Each inner node, called a page, is indexed directly by one byte of the key.
// Each leaf packs a few dozen keys and values into one allocation, so ten million
// wallets are only some hundred thousand objects for the garbage collector. The tree
// is never rebalanced. A freeze copies only the root pointer, and later writes copy
// the path from the root to their leaf.
type tree struct {
	root        *node
	count       int
	generations *generations
}

// A node is either a page, with a child for each byte value, or a leaf, with records
// in insertion order. The fields needed to rule out an absent key come first, so that
// they share a cache line.
type node struct {
	children *[pageChildren]*node
	age      uint64
	// bits is the length of a leaf's prefix. The parent selects a child by one byte of
	// the key, and all keys in the leaf agree in this many leading bits of that byte.
	// Every child pointer of the parent whose index has that prefix points to the
	// leaf. For an inner node (a page), bits is 8.
	bits uint8
	// size is the number of records in a leaf. It reaches maxLeafKeys+1 just before a
	// split.
	size uint8
	// tags[i] is a one-byte hash of key i, which avoids most key comparisons. ends[i]
	// is the offset in data at which record i, a key followed by its value, ends.
	tags [maxLeafKeys + 1]byte
	data []byte
	ends [maxLeafKeys + 1]uint32
}

// pageChildren is the fan-out of a page, and keyBytes is the length of a key.
const (
	pageChildren = 256
	keyBytes     = len(ID{})
)

func (id *ID) compare(other *ID) int {
	a, b := binary.BigEndian.Uint64(id[:8]), binary.BigEndian.Uint64(other[:8])
	if a == b {
		a, b = binary.BigEndian.Uint64(id[8:]), binary.BigEndian.Uint64(other[8:])
	}
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// tag returns a one-byte hash of the key.
func (id *ID) tag() byte {
	x := binary.LittleEndian.Uint64(id[:8]) ^ binary.LittleEndian.Uint64(id[8:])
	x ^= x >> 32
	x ^= x >> 16
	return byte(x ^ x>>8)
}

func (n *node) start(i int) int {
	if i == 0 {
		return 0
	}
	return int(n.ends[i-1])
}

func (n *node) key(i int) []byte {
	start := n.start(i)
	return n.data[start : start+keyBytes]
}

func (n *node) value(i int) []byte { return n.data[n.start(i)+keyBytes : n.ends[i] : n.ends[i]] }

// find returns the index of a key in a leaf, or -1 if it is absent.
func (n *node) find(id *ID) int {
	for from := 0; ; from++ {
		next := bytes.IndexByte(n.tags[from:n.size], id.tag())
		if next < 0 {
			return -1
		}
		if from += next; string(n.key(from)) == string(id[:]) {
			return from
		}
	}
}

// get returns the value of a key, or nil if it is absent. The slice is valid until the
// tree changes.
func (t *tree) get(id ID) []byte {
	n := t.root
	if n == nil {
		return nil
	}
	for depth := 0; n.children != nil; depth++ {
		n = n.children[id[depth]]
	}
	i := n.find(&id)
	if i < 0 {
		return nil
	}
	return n.value(i)
}

// put sets the value of a key. The value must not be empty.
func (t *tree) put(id ID, value []byte) {
	page, leaf, depth := t.reach(&id)
	t.insert(page, leaf, depth, &id, value)
}

// insert sets a value in the leaf that reach returned. It returns the leaf that now
// holds the key, which is a new one after a split.
func (t *tree) insert(page, leaf *node, depth int, id *ID, value []byte) *node {
	if leaf.set(id, value) {
		t.count++
	}
	for leaf.size > maxLeafKeys || leaf.size > 1 && len(leaf.data) > maxLeafBytes {
		if page == nil || leaf.bits == 8 {
			page, depth = t.deepen(page, leaf, id, depth), depth+1
		}
		leaf = t.split(page, leaf, id[depth-1], depth-1)
	}
	return leaf
}

// drop removes a key. A leaf that becomes empty stays in the tree.
func (t *tree) drop(id ID) {
	if t.get(id) == nil {
		return
	}
	t.count--
	_, leaf, _ := t.reach(&id)
	leaf.remove(leaf.find(&id))
}

// reach returns the leaf for a key and its parent page, and makes every node on the
// path writable. depth is the number of key bytes consumed. page is nil if the root is
// a leaf.
func (t *tree) reach(id *ID) (page, leaf *node, depth int) {
	if t.root == nil {
		t.root = &node{age: t.generations.now}
	}
	t.root = t.own(t.root)
	leaf = t.root
	for ; leaf.children != nil; depth++ {
		page, leaf = leaf, leaf.children[id[depth]]
		if mine := t.own(leaf); mine != leaf {
			leaf = mine
			page.attach(id[depth], leaf)
		}
	}
	return page, leaf, depth
}

// own returns a writable version of n. It is a copy if a frozen view may share n.
func (t *tree) own(n *node) *node {
	if n.age > t.generations.frozen {
		return n
	}
	c := *n
	c.age = t.generations.now
	if n.children != nil {
		children := *n.children
		c.children = &children
		return &c
	}
	c.data = append(make([]byte, 0, len(n.data)+len(n.data)/16), n.data...)
	return &c
}

// attach stores child at every index that shares its first child.bits bits with b.
func (n *node) attach(b byte, child *node) {
	span := pageChildren >> child.bits
	first := int(b) &^ (span - 1)
	for i := first; i < first+span; i++ {
		n.children[i] = child
	}
}

// deepen replaces a leaf that cannot be split at its current level with a new page,
// whose children all point to that leaf. It returns the new page.
func (t *tree) deepen(page, leaf *node, id *ID, depth int) *node {
	deeper := &node{age: t.generations.now, bits: 8, children: new([pageChildren]*node)}
	if page == nil {
		t.root = deeper
	} else {
		page.attach(id[depth-1], deeper)
	}
	leaf.bits = 0
	deeper.attach(0, leaf)
	return deeper
}

// split divides a leaf in two by the next bit of key[at], the byte that indexes page.
// It returns the half that the byte value b belongs to.
func (t *tree) split(page, leaf *node, b byte, at int) *node {
	bit := byte(0x80) >> leaf.bits
	half := func(i int) int { return int(leaf.key(i)[at]&bit) / int(bit) }
	var bytes [2]int
	for i := range int(leaf.size) {
		bytes[half(i)] += int(leaf.ends[i]) - leaf.start(i)
	}
	var parts [2]*node
	for i := range parts {
		parts[i] = &node{age: t.generations.now, bits: leaf.bits + 1, data: make([]byte, 0, bytes[i]+bytes[i]/8)}
	}
	for i := range int(leaf.size) {
		parts[half(i)].append(leaf.tags[i], leaf.data[leaf.start(i):leaf.ends[i]], nil)
	}
	page.attach(b&^bit, parts[0])
	page.attach(b|bit, parts[1])
	if b&bit != 0 {
		return parts[1]
	}
	return parts[0]
}

// set stores a value in a leaf and reports whether the key is new.
func (n *node) set(id *ID, value []byte) (added bool) {
	i := n.find(id)
	if i < 0 {
		n.append(id.tag(), id[:], value)
		return true
	}
	copy(n.resize(i, len(value)), value)
	return false
}

// append adds a record to a leaf. It grows the buffer by only a sixth, rounded up to
// the allocator's size class. The built-in append would waste memory, because leaves
// are numerous and soon stop growing.
func (n *node) append(tag byte, key, value []byte) {
	if size := len(n.data) + len(key) + len(value); size > cap(n.data) {
		n.data = append(slices.Grow([]byte(nil), size+size/6), n.data...)
	}
	n.data = append(append(n.data, key...), value...)
	n.tags[n.size], n.ends[n.size] = tag, uint32(len(n.data))
	n.size++
}

// resize changes the length of value i and returns the slice to write it into.
func (n *node) resize(i, length int) []byte {
	from, end := n.start(i)+keyBytes, int(n.ends[i])
	delta := length - (end - from)
	if delta != 0 {
		old := n.data
		if size := len(old) + delta; size > cap(old) {
			n.data = make([]byte, size, size+size/16+64)
			copy(n.data, old[:from])
		} else {
			n.data = old[:size]
		}
		copy(n.data[end+delta:], old[end:])
		for j := i; j < int(n.size); j++ {
			n.ends[j] = uint32(int(n.ends[j]) + delta)
		}
	}
	return n.data[from : from+length]
}

// remove takes a record out of a leaf.
func (n *node) remove(i int) {
	start, size := n.start(i), int(n.ends[i])-n.start(i)
	n.data = slices.Delete(n.data, start, start+size)
	copy(n.tags[i:], n.tags[i+1:])
	copy(n.ends[i:], n.ends[i+1:])
	n.size--
	for j := i; j < int(n.size); j++ {
		n.ends[j] -= uint32(size)
	}
}

// loader bulk-loads a tree from keys in ascending order. The current leaf borrows a
// large shared buffer, so that it is not reallocated as it grows.
type loader struct {
	t    *tree
	leaf *node
	buf  []byte
}

func (l *loader) add(id ID, value []byte) {
	page, leaf, depth := l.t.reach(&id)
	if leaf != l.leaf {
		l.flush()
		if l.buf == nil {
			l.buf = make([]byte, 0, 4*maxLeafBytes)
		}
		l.leaf, leaf.data = leaf, append(l.buf[:0], leaf.data...)
	}
	if l.t.insert(page, leaf, depth, &id, value) != leaf {
		l.leaf = nil // the leaf was split, and its halves have their own buffers
	}
}

// flush copies the current leaf out of the shared buffer. It must also be called after
// the last key.
func (l *loader) flush() {
	if l.leaf != nil {
		l.leaf.data = append(make([]byte, 0, len(l.leaf.data)+len(l.leaf.data)/16), l.leaf.data...)
	}
	l.leaf = nil
}

// ascend calls fn for every key in ascending order, and stops at the first error. The
// values point into the tree and must not be modified.
func (t *tree) ascend(fn func(id ID, value []byte) error) error {
	if t.root == nil {
		return nil
	}
	return t.root.ascend(fn)
}

func (n *node) ascend(fn func(id ID, value []byte) error) error {
	if n.children != nil {
		var before *node
		for _, child := range n.children {
			if child == before {
				continue
			}
			if err := child.ascend(fn); err != nil {
				return err
			}
			before = child
		}
		return nil
	}
	var buf [maxLeafKeys]int
	order := buf[:n.size]
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return bytes.Compare(n.key(a), n.key(b)) })
	for _, i := range order {
		if err := fn(ID(n.key(i)), n.value(i)); err != nil {
			return err
		}
	}
	return nil
}

// ascendFrom is like ascend, but skips the keys before from. depth is the number of key
// bytes that lead to n.
func (n *node) ascendFrom(from *ID, depth int, fn func(id ID, value []byte) error) error {
	if n.children == nil {
		return n.ascend(func(id ID, value []byte) error {
			if id.compare(from) < 0 {
				return nil
			}
			return fn(id, value)
		})
	}
	rest := n.children[from[depth]:]
	err := rest[0].ascendFrom(from, depth+1, fn)
	for i := 1; err == nil && i < len(rest); i++ {
		if rest[i] != rest[i-1] {
			err = rest[i].ascend(fn)
		}
	}
	return err
}
