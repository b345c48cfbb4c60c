package wallet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
)

// RestoreFrom decodes the output of WriteTo or Snapshot. It reads r to the end.
func RestoreFrom(r io.Reader) (*Shard, error) {
	head := make([]byte, len(snapshotMagic)+1)
	n, err := io.ReadFull(r, head)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, fmt.Errorf("restore shard: %w", err)
	}
	format := head[len(head)-1]
	if n < len(head) || format < versionPacked || format > snapshotVersion || !bytes.HasPrefix(head, []byte(snapshotMagic)) {
		b, err := io.ReadAll(io.MultiReader(bytes.NewReader(head[:n]), r))
		if err != nil {
			return nil, fmt.Errorf("restore shard: %w", err)
		}
		return restoreOld(b)
	}
	d := &streamReader{in: source{r: r, b: make([]byte, blockBytes)}, s: New(), format: format}
	for number := 0; ; number++ {
		end, err := d.next(number)
		if err != nil {
			return nil, fmt.Errorf("restore shard: section %d of kind %d: %w", number, d.kind, err)
		}
		if end {
			return d.s, nil
		}
	}
}

// source is a minimal buffered reader.
type source struct {
	r       io.Reader
	b       []byte
	at, end int
}

// ReadByte implements io.ByteReader.
func (s *source) ReadByte() (byte, error) {
	if s.at == s.end {
		n, err := io.ReadAtLeast(s.r, s.b, 1)
		if err != nil {
			return 0, err //nolint:wrapcheck // RestoreFrom adds the context
		}
		s.at, s.end = 0, n
	}
	s.at++
	return s.b[s.at-1], nil
}

// fill reads exactly len(p) bytes into p.
func (s *source) fill(p []byte) error {
	n := copy(p, s.b[s.at:s.end])
	s.at += n
	_, err := io.ReadFull(s.r, p[n:])
	return err //nolint:wrapcheck // RestoreFrom adds the context
}

// streamReader restores a shard section by section.
type streamReader struct {
	in     source
	s      *Shard
	format uint8

	body []byte
	// kind, key and size describe the section read last.
	kind byte
	key  string
	size int
	// last is the previous key in the current kind of section. It is valid if ordered
	// is true.
	last    ID
	ordered bool
	load    loader
	// waiting holds the live transaction keys of a format 3 snapshot until the queue
	// section supplies their chronological order.
	waiting tree
	// wallet is scratch space for validating wallets.
	wallet account
}

func (d *streamReader) next(number int) (end bool, err error) {
	kind, err := d.cut()
	if err != nil {
		return false, err
	}
	before, size := d.kind, d.size
	d.kind, d.size = kind, len(d.body)
	if kind != before {
		d.load.flush()
		d.load.t = nil
	}
	r := &reader{b: d.body, format: d.format}
	switch {
	case kind == sectionEnd:
		return true, d.finish(number)
	case kind < before, number == 0 != (kind == sectionHead):
		return false, fmt.Errorf("section out of order: %w", ErrDamaged)
	case kind < sectionNames:
		if kind == sectionAccount || kind == sectionDirectory || kind == sectionCash || kind == sectionExpired {
			return false, fmt.Errorf("section of an older format: %w", ErrDamaged)
		}
		key := d.s.decodeSection(kind, r)
		if kind == before && key <= d.key {
			r.fail(fmt.Errorf("section out of order: %w", ErrDamaged))
		}
		d.key = key
	case kind == sectionNames && before != kind:
		d.names(r)
	case kind == sectionNames || kind > sectionClaimCopies, kind >= sectionUndone && d.format < versionReconcile,
		kind == sectionKeyFiles && d.s.version < versionKeyRecords, kind == sectionClaimCopies && d.s.version < versionReplay:
		return false, fmt.Errorf("unknown section: %w", ErrUnsupported)
	case kind > sectionPersons && (kind > sectionCashQueue) != (d.format >= versionBrief):
		return false, fmt.Errorf("section of another format: %w", ErrDamaged)
	default:
		if kind != before {
			d.ordered = false
		} else if size < blockBytes {
			return false, fmt.Errorf("the previous block is not full: %w", ErrDamaged)
		}
		d.block(kind, r)
	}
	return false, r.done()
}

// cut reads the next section into d.body and verifies its checksum.
func (d *streamReader) cut() (kind byte, err error) {
	if kind, err = d.in.ReadByte(); err != nil {
		return 0, asTruncated(err)
	}
	length, err := binary.ReadUvarint(&d.in)
	if err != nil {
		return kind, asTruncated(err)
	}
	if length > maxSection {
		return kind, fmt.Errorf("section of %d bytes: %w", length, ErrDamaged)
	}
	if d.body = slices.Grow(d.body[:0], int(length)); len(d.body) != int(length) {
		d.body = d.body[:length]
	}
	var sum [4]byte
	if err := d.in.fill(d.body); err != nil {
		return kind, asTruncated(err)
	}
	if err := d.in.fill(sum[:]); err != nil {
		return kind, asTruncated(err)
	}
	if binary.BigEndian.Uint32(sum[:]) != sectionSum(kind, d.body) {
		return kind, fmt.Errorf("checksum mismatch: %w", ErrDamaged)
	}
	return kind, nil
}

func asTruncated(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: %w", errTruncated, ErrDamaged)
	}
	return err
}

func (d *streamReader) names(r *reader) {
	for range r.items() {
		name := r.string()
		if n := uint64(len(d.s.names.list)); d.s.names.number(name) != n && r.err == nil {
			r.fail(fmt.Errorf("duplicate name: %w", ErrDamaged))
		}
	}
}

// block restores the keys and values of one block.
func (d *streamReader) block(kind byte, r *reader) {
	size := len(r.b)
	for r.err == nil && len(r.b) > 0 {
		if size-len(r.b) >= blockBytes {
			r.fail(fmt.Errorf("block exceeds the size limit: %w", ErrDamaged))
			return
		}
		id := r.id()
		var value []byte
		if kind != sectionCashQueue && kind != sectionCashExpired {
			value = r.take(r.uint())
		}
		if r.err != nil {
			return
		}
		if err := d.take(kind, id, value); err != nil {
			r.fail(fmt.Errorf("key %s: %w: %w", id, err, ErrDamaged))
		}
	}
}

// take validates one value and stores it.
func (d *streamReader) take(kind byte, id ID, value []byte) error {
	switch kind {
	case sectionWallets:
		d.wallet = account{id: id}
		return errors.Join(d.sorted(&d.s.wallets, id, value), d.s.restoreWallet(&d.wallet, value))
	case sectionPersons:
		return errors.Join(d.sorted(&d.s.persons, id, value), checkClaim(id, value, d.s.names.list))
	case sectionUndone:
		undone, err := unpackUndone(value)
		d.s.indexUndone(id, undone)
		return errors.Join(d.sorted(&d.s.undone, id, value), err)
	case sectionClaimCopies:
		_, err := unpackClaimCopy(value)
		return errors.Join(d.sorted(&d.s.claimCopies, id, value), err)
	case sectionUnlinked:
		return d.sorted(&d.s.unlinked, id, value)
	case sectionKeyFiles:
		return d.keyFile(id, &reader{b: value})
	case sectionCashKeys:
		if len(value) != 1 || value[0] != cashExpired {
			d.waiting.generations = &d.s.generations
			return errors.Join(d.sorted(&d.waiting, id, value), new(cashRecord).unpack(value))
		}
		if err := d.inOrder(id); err != nil {
			return err
		}
	case sectionCashQueue:
		if value = d.waiting.get(id); value == nil {
			return errors.New("the queue names a key that is not live")
		}
	case sectionCashLive:
		if err := new(cashRecord).unpack(value); err != nil {
			return err
		}
	}
	if _, twice := d.s.cashKeys.find(&id); twice && !mutantNoDedupe {
		return errors.New("duplicate key")
	}
	if d.s.cashKeys.add(id, value); kind == sectionCashKeys || kind == sectionCashExpired {
		d.s.cashKeys.expire()
	}
	return nil
}

// keyFile restores an item of [blockWriter.keyFiles].
func (d *streamReader) keyFile(firstHalf ID, r *reader) error {
	var f KeyFile
	copy(f.Digest[:], firstHalf[:])
	copy(f.Digest[len(ID{}):], r.take(uint64(len(ID{}))))
	f.Keys = r.uint32()
	r.set(f.Keys != 0 && f.Keys <= MaxKeyFileKeys)
	origin := keyOrigin{firstSeq: r.uint()}
	origin.blockKeys = append(origin.blockKeys, r.b...)
	for r.more() {
		r.uint()
		r.id()
	}
	d.s.addKeyFile(f, origin)
	return r.done()
}

// sorted inserts a key into t. Keys must arrive in ascending order.
func (d *streamReader) sorted(t *tree, id ID, value []byte) error {
	if err := d.inOrder(id); err != nil {
		return err
	}
	if len(value) == 0 {
		return errors.New("empty value")
	}
	d.load.t = t
	d.load.add(id, value)
	return nil
}

func (d *streamReader) inOrder(id ID) error {
	if d.ordered && id.compare(&d.last) <= 0 {
		return errors.New("key out of order")
	}
	d.last, d.ordered = id, true
	return nil
}

func (d *streamReader) finish(number int) error {
	if live := d.s.cashKeys.count - d.s.cashKeys.live; d.format < versionBrief && uint64(d.waiting.count) != live {
		return fmt.Errorf("%d of %d live cash keys are in the queue: %w", live, d.waiting.count, ErrDamaged)
	}
	if number == 0 || d.size != 0 {
		return fmt.Errorf("misplaced end section: %w", ErrDamaged)
	}
	if _, err := d.in.ReadByte(); !errors.Is(err, io.EOF) {
		return fmt.Errorf("bytes after the end: %w", errors.Join(err, ErrDamaged))
	}
	return d.s.checkClaims()
}

// restoreWallet validates a packed wallet and adds its open rounds to the derived
// counters.
func (s *Shard) restoreWallet(a *account, value []byte) error {
	if err := a.unpack(value, s.names.list); err != nil {
		return err
	}
	if a.rare() != 0 && s.version < versionFair || a.block.isClosed() && s.version < versionErasure {
		return errors.New("the wallet has a field of a newer version")
	}
	for _, ses := range a.sessions {
		if err := ses.fixed.unpack(); err != nil {
			return err
		}
		if s.games[ses.game] == nil {
			return errors.New("open session of an unknown game")
		}
		if r := ses.round; r != nil {
			if r.flags()&^roundFrozen != 0 && s.version < versionFair || r.flags()&roundJackpot != 0 && s.version < versionJackpots {
				return errors.New("an open round has a field of a newer version")
			}
			s.holdRound(a, r)
			s.rejoin(r)
			s.indexRounds(a)
		}
	}
	if err := errors.Join(s.checkGrants(a), s.checkCarry(a), s.checkOutbox(a)); err != nil {
		return err
	}
	s.indexOutbox(a)
	if _, err := unpackRedemptions(a.packedRedemptions); err != nil {
		return err
	}
	r := &reader{b: a.packedClosed}
	for range r.items() {
		skipClosed(r, a.names)
	}
	return r.done()
}
