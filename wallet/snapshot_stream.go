package wallet

import (
	"errors"
	"io"
	"maps"
	"slices"
)

// Since format 3, snapshots are streamed. Collections that can have millions of items
// are split into blocks. Each block is one section and is read on its own.
const (
	// blockBytes is the target size of a block. The item that reaches it is the
	// block's last.
	blockBytes = 64 << 10
	// maxSection is the maximum size of a section in bytes.
	maxSection = 8 << 20
)

// Sections added after format 2. Format 3 stores transaction keys sorted by key,
// followed by a chronological queue of the live ones. Format 4 stores all of them in
// chronological order.
const (
	sectionNames       = 12
	sectionWallets     = 13
	sectionPersons     = 14
	sectionCashKeys    = 15
	sectionCashQueue   = 16
	sectionCashExpired = 17
	sectionCashLive    = 18
	// sectionUndone and sectionUnlinked were added in format 7.
	sectionUndone   = 19
	sectionUnlinked = 20
	// sectionKeyFiles replaces the list in the head since ledger version 11, because the size of
	// one section is limited.
	sectionKeyFiles = 21
	// sectionClaimCopies exists since ledger version 12.
	sectionClaimCopies = 22
)

// snapshotStart encodes the header and the small sections, which are not streamed.
func (s *Shard) snapshotStart() []byte {
	format := s.snapshotFormat()
	out := append([]byte(snapshotMagic), format)
	out = s.appendSmall(out, format)
	out = s.appendHouse(out)
	out = s.appendTallies(out)
	return section(out, sectionNames, func(w *writer) {
		w.uint(uint64(len(s.names.list)))
		for _, name := range s.names.list {
			w.string(name)
		}
	})
}

// blockWriter splits a stream of items into sections of about blockBytes.
type blockWriter struct {
	out     io.Writer
	kind    byte
	body    writer
	frame   []byte // reused, or each snapshot would leave its own size in garbage
	written int64
}

func (b *blockWriter) write(p []byte) error {
	n, err := b.out.Write(p)
	b.written += int64(n)
	return err
}

// flush writes the current block unless it is empty.
func (b *blockWriter) flush() error {
	if len(b.body.b) == 0 {
		return nil
	}
	b.frame = section(b.frame[:0], b.kind, func(w *writer) { w.b = b.body.b })
	b.body.b = b.body.b[:0]
	return b.write(b.frame)
}

func (b *blockWriter) full() error {
	if len(b.body.b) < blockBytes {
		return nil
	}
	return b.flush()
}

func (b *blockWriter) tree(kind byte, t *tree) error {
	b.kind = kind
	err := t.ascend(func(id ID, value []byte) error {
		b.body.id(id)
		b.body.bytes(value)
		return b.full()
	})
	if err != nil {
		return err
	}
	return b.flush()
}

// keys writes the transaction keys in chronological order.
func (b *blockWriter) keys(l *keyLog) error {
	b.kind = sectionCashExpired
	for number := l.first; number < l.count; number++ {
		if number == l.live {
			if err := b.flush(); err != nil {
				return err
			}
			b.kind = sectionCashLive
		}
		b.body.id(*l.key(number))
		if number >= l.live {
			b.body.bytes(l.value(number))
		}
		if err := b.full(); err != nil {
			return err
		}
	}
	return b.flush()
}

// keyFiles writes the key files, oldest first. The first half of a digest is the item's key.
func (b *blockWriter) keyFiles(files []KeyFile, origins []keyOrigin) error {
	b.kind = sectionKeyFiles
	value := &writer{}
	for i, f := range files {
		value.b = append(value.b[:0], f.Digest[len(ID{}):]...)
		value.uint(uint64(f.Keys))
		value.uint(origins[i].firstSeq)
		value.b = append(value.b, origins[i].blockKeys...)
		b.body.id(ID(f.Digest[:]))
		b.body.bytes(value.b)
		if err := b.full(); err != nil {
			return err
		}
	}
	return b.flush()
}

// sortedKeys writes the transaction keys in format 3.
func (b *blockWriter) sortedKeys(l *keyLog) error {
	b.kind = sectionCashKeys
	for _, number := range l.sorted(l.count) {
		b.body.id(*l.key(number))
		if number < l.live {
			b.body.bytes([]byte{cashExpired})
		} else {
			b.body.bytes(l.value(number))
		}
		if err := b.full(); err != nil {
			return err
		}
	}
	if err := b.flush(); err != nil {
		return err
	}
	b.kind = sectionCashQueue
	for number := l.live; number < l.count; number++ {
		b.body.id(*l.key(number))
		if err := b.full(); err != nil {
			return err
		}
	}
	return b.flush()
}

func (f *Frozen) write(b *blockWriter) error {
	if err := b.write(f.start); err != nil || f.whole {
		return err
	}
	if mutantSnapshotWithoutKeys {
		f.cashKeys = keyLog{}
	}
	keys := b.keys
	if f.head.Version < versionBrief {
		keys = b.sortedKeys
	}
	err := errors.Join(b.tree(sectionWallets, &f.wallets), b.tree(sectionPersons, &f.persons), keys(&f.cashKeys),
		b.tree(sectionUndone, &f.undone), b.tree(sectionUnlinked, &f.unlinked), b.keyFiles(f.keyFiles, f.keyOrigins),
		b.tree(sectionClaimCopies, &f.claimCopies))
	if err != nil {
		return err
	}
	return b.write(section(nil, sectionEnd, func(*writer) {}))
}

// appendSmall encodes head, operators, games and quarantined modules.
func (s *Shard) appendSmall(out []byte, format uint8) []byte {
	out = section(out, sectionHead, s.encodeHead)
	for _, name := range slices.Sorted(maps.Keys(s.operators)) {
		out = section(out, sectionOperator, s.operators[name].encode)
	}
	for _, name := range slices.Sorted(maps.Keys(s.games)) {
		out = section(out, sectionGame, formatted(format, s.games[name].encode))
	}
	for _, h := range slices.SortedFunc(maps.Keys(s.quarantined), compareHash) {
		out = section(out, sectionQuarantine, func(w *writer) { w.hash(h) })
	}
	return out
}

func (s *Shard) appendHouse(out []byte) []byte {
	house := s.house()
	for _, h := range slices.SortedFunc(maps.Keys(house), compareHouse) {
		out = section(out, sectionHouse, func(w *writer) {
			w.string(h.operator)
			w.string(h.currency)
			w.byte(byte(h.kind))
			w.int(house[h])
		})
	}
	return out
}

func (s *Shard) appendTallies(out []byte) []byte {
	for _, key := range slices.SortedFunc(maps.Keys(s.tallies), tallyKey.compare) {
		out = section(out, sectionTally, formatted(s.snapshotFormat(), s.tallies[key].encode))
	}
	return out
}
