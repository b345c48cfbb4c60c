package wallet

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
)

// snapshotVersion is the newest snapshot format. A shard writes the format of its
// active ledger version, so that older builds can still install its snapshots during a
// rolling upgrade.
const snapshotVersion = 7

// snapshotMagic begins every snapshot.
const snapshotMagic = "ERSHARD"

// Sections of a snapshot, each a frame of kind, length, body and checksum.
const (
	sectionHead       = 1
	sectionOperator   = 2
	sectionGame       = 3
	sectionQuarantine = 4
	sectionAccount    = 5
	sectionDirectory  = 6
	sectionHouse      = 7
	sectionCash       = 8
	sectionExpired    = 9
	sectionEnd        = 10
	// sectionTally was added in format 2. Despite its number, it precedes sectionEnd.
	sectionTally = 11
)

// ErrDamaged means that a snapshot is corrupt.
var ErrDamaged = errors.New("snapshot is corrupt")

// Snapshot encodes the whole shard. Equal states produce equal bytes.
//
// Sections are sorted by kind and then by key, except that transaction keys are in
// chronological order and the end section comes last.
//
// The layout is the magic string, a version byte, and the sections. A section consists
// of its kind (1 byte), length (uvarint), body, and the CRC-32C of kind and body (4
// bytes, big-endian).
func (s *Shard) Snapshot() []byte {
	f := s.image()
	if f.whole {
		return f.start
	}
	var b bytes.Buffer
	// Writing to a bytes.Buffer cannot fail.
	_ = f.write(&blockWriter{out: &b})
	return b.Bytes()
}

// oldSnapshot encodes a shard of version 1 or 2.
func (s *Shard) oldSnapshot() []byte {
	format := s.snapshotFormat()
	out := append([]byte(snapshotMagic), format)
	out = s.appendSmall(out, format)
	for _, id := range slices.SortedFunc(maps.Keys(s.accounts), func(a, b ID) int { return a.compare(&b) }) {
		out = section(out, sectionAccount, formatted(format, s.accounts[id].encode))
	}
	for _, key := range slices.SortedFunc(maps.Keys(s.directory), compareHash) {
		out = section(out, sectionDirectory, s.directory[key].encode)
	}
	out = s.appendHouse(out)
	for _, key := range s.cashOrder {
		out = section(out, sectionCash, func(w *writer) { s.cash[key].encode(w, key) })
	}
	for _, h := range slices.SortedFunc(maps.Keys(s.expired), compareHash) {
		out = section(out, sectionExpired, func(w *writer) { w.hash(h) })
	}
	out = s.appendTallies(out)
	return section(out, sectionEnd, func(*writer) {})
}

// snapshotFormat returns the snapshot format for the active ledger version.
func (s *Shard) snapshotFormat() uint8 { return min(s.version, snapshotVersion) }

func formatted(format uint8, encode func(*writer)) func(*writer) {
	return func(w *writer) {
		w.format = format
		encode(w)
	}
}

// Restore decodes the output of Snapshot.
func Restore(b []byte) (*Shard, error) { return RestoreFrom(bytes.NewReader(b)) }

// restoreOld reads a snapshot of format 1 or 2.
func restoreOld(b []byte) (*Shard, error) {
	rest, ok := bytes.CutPrefix(b, []byte(snapshotMagic))
	if !ok || len(rest) == 0 {
		return nil, fmt.Errorf("restore shard: no snapshot header: %w", ErrDamaged)
	}
	format := rest[0]
	if format == 0 || format >= versionPacked {
		return nil, fmt.Errorf("restore shard: snapshot of version %d: %w", format, ErrUnsupported)
	}
	s, rest := New(), rest[1:]
	lastKind, lastKey := byte(0), ""
	for number := 0; ; number++ {
		kind, body, after, err := cutSection(rest)
		if err != nil {
			return nil, fmt.Errorf("restore shard: section %d: %w", number, err)
		}
		rest = after
		if kind == sectionEnd {
			if number == 0 || len(body) != 0 {
				return nil, fmt.Errorf("restore shard: misplaced end section: %w", ErrDamaged)
			}
			break
		}
		r := &reader{b: body, format: format}
		key := s.decodeSection(kind, r)
		if kind < lastKind || kind == lastKind && kind != sectionCash && key <= lastKey || number == 0 != (kind == sectionHead) {
			r.fail(fmt.Errorf("section out of order: %w", ErrDamaged))
		}
		lastKind, lastKey = kind, key
		if err := r.done(); err != nil {
			return nil, fmt.Errorf("restore shard: section %d of kind %d: %w", number, kind, err)
		}
	}
	if len(rest) != 0 {
		return nil, fmt.Errorf("restore shard: bytes after the end: %w", ErrDamaged)
	}
	return s, nil
}

func section(out []byte, kind byte, encode func(*writer)) []byte {
	w := &writer{}
	encode(w)
	out = append(out, kind)
	out = binary.AppendUvarint(out, uint64(len(w.b)))
	out = append(out, w.b...)
	return binary.BigEndian.AppendUint32(out, sectionSum(kind, w.b))
}

func sectionSum(kind byte, body []byte) uint32 {
	table := crc32.MakeTable(crc32.Castagnoli)
	return crc32.Update(crc32.Checksum([]byte{kind}, table), table, body)
}

func cutSection(b []byte) (kind byte, body, rest []byte, err error) {
	r := &reader{b: b}
	kind = r.byte()
	body = r.take(r.uint())
	sum := r.take(4)
	if r.err != nil {
		return 0, nil, nil, fmt.Errorf("%w: %w", r.err, ErrDamaged)
	}
	if binary.BigEndian.Uint32(sum) != sectionSum(kind, body) {
		return 0, nil, nil, fmt.Errorf("checksum mismatch: %w", ErrDamaged)
	}
	return kind, body, r.b, nil
}

// decodeSection adds one section to the shard and returns the section's sort key.
func (s *Shard) decodeSection(kind byte, r *reader) (key string) {
	switch kind {
	case sectionHead:
		s.decodeHead(r)
		if r.err == nil && s.snapshotFormat() != r.format {
			r.fail(fmt.Errorf("format %d of a shard of version %d: %w", r.format, s.version, ErrDamaged))
		}
	case sectionOperator:
		o := &Operator{}
		o.decode(r)
		s.setOperator(o)
		key = o.Operator
	case sectionGame:
		g := &game{}
		g.decode(r)
		s.games[g.release.Game], key = g, g.release.Game
	case sectionQuarantine:
		h := r.hash()
		s.quarantined[h], key = struct{}{}, string(h[:])
	case sectionAccount:
		a := &account{}
		a.decode(r)
		s.addAccount(a, r)
		key = string(a.id[:])
	case sectionDirectory:
		c := &Claim{}
		c.decode(r)
		s.directory[c.Lookup], key = c, string(c.Lookup[:])
	case sectionHouse:
		h := houseAccount{operator: r.string(), currency: r.string(), kind: houseKind(r.byte())}
		if h.kind < houseCash || h.kind > housePromotion || h.kind == housePromotion && s.version < versionPromotions {
			r.fail(fmt.Errorf("house account of kind %d: %w", h.kind, ErrDamaged))
			break
		}
		*s.booksFor(brand{h.operator, h.currency}).of(h.kind) = houseBalance{minor: r.int(), booked: true}
		key = h.sortKey()
	case sectionCash:
		rec := &cashRecord{}
		k := rec.decode(r)
		if s.cash[k] != nil {
			r.fail(fmt.Errorf("duplicate transaction: %w", ErrDamaged))
		}
		s.cash[k] = rec
		s.cashOrder = append(s.cashOrder, k)
	case sectionExpired:
		h := r.hash()
		s.expired[h], key = struct{}{}, string(h[:])
	case sectionTally:
		t := &tally{}
		t.decode(r)
		if r.format < versionReleases {
			r.fail(fmt.Errorf("tally in format %d: %w", r.format, ErrDamaged))
		}
		k := tallyKey{t.Digest, t.Mode}
		s.tallies[k], key = t, string(t.Digest[:])+t.Mode
	default:
		r.fail(fmt.Errorf("unknown section: %w", ErrUnsupported))
	}
	return key
}

// addAccount validates and inserts a decoded wallet, and updates the derived counters.
func (s *Shard) addAccount(a *account, r *reader) {
	s.accounts[a.id] = a
	for _, ses := range a.sessions {
		if ses.closing.result != nil || s.games[ses.game] == nil {
			r.fail(fmt.Errorf("open session %d is inconsistent: %w", ses.number, ErrDamaged))
		}
		if ses.round != nil {
			s.holdRound(a, ses.round)
		}
	}
	for _, ses := range a.closed {
		if ses.closing.result == nil || ses.round != nil {
			r.fail(fmt.Errorf("closed session %d is inconsistent: %w", ses.number, ErrDamaged))
		}
	}
}

func compareHash(a, b Hash) int { return bytes.Compare(a[:], b[:]) }

func compareHouse(a, b houseAccount) int { return cmp.Compare(a.sortKey(), b.sortKey()) }

func (h houseAccount) sortKey() string {
	return h.operator + "\x00" + h.currency + "\x00" + string([]byte{byte(h.kind)})
}
