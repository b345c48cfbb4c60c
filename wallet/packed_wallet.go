package wallet

import (
	"fmt"
	"maps"
	"slices"
)

// packedState holds the parts of a shard that are packed since version 3. Directory
// entries and transaction ids are keyed by the first 16 bytes of a digest.
type packedState struct {
	generations generations
	names       names
	wallets     tree
	persons     tree
	cashKeys    keyLog
	// keyFiles hold the offloadedKeys keys that have left cashKeys, and keyOrigins has an element
	// for each of them. keyCheck says what they hold about the current operation's keys.
	keyFiles      []KeyFile
	keyOrigins    []keyOrigin
	offloadedKeys uint64
	keyCheck      *KeyCheck
	// unlinked is the set of wallets whose directory entries were erased.
	unlinked tree
	// undone holds the payments that a restore has undone, by their unused cash keys.
	undone tree
	outstandingIndex
	// claimCopies is a ring of the newest wallets' directory entries.
	claimCopies tree
	// inRound is the set of wallets that have an open round, and inOutbox of those whose outbox
	// has items. Both are derived from wallets.
	inRound, inOutbox tree
	// cashSinceMS caches the timestamp of the oldest live key. It is 0 if nothing is
	// cached.
	cashSinceMS int64
}

func (p *packedState) init() {
	p.generations = generations{now: 1}
	p.outstandingIndex.init()
	p.unlinked.generations, p.claimCopies.generations = &p.generations, &p.generations
	p.inRound.generations, p.inOutbox.generations, p.undone.generations = &p.generations, &p.generations, &p.generations
	p.wallets.generations, p.persons.generations, p.cashKeys.generations = &p.generations, &p.generations, &p.generations
}

// packAll migrates the state to version 3. It visits the maps in sorted order, so that
// every replica assigns the same numbers to shared strings.
func (s *Shard) packAll() {
	ids := slices.SortedFunc(maps.Keys(s.accounts), func(a, b ID) int { return a.compare(&b) })
	if mutantMapOrder {
		ids = slices.Collect(maps.Keys(s.accounts))
	}
	for _, id := range ids {
		a := s.accounts[id]
		for _, ses := range a.sessions {
			for i := range ses.recent {
				ses.recent[i].request = brief(ses.recent[i].request)
			}
		}
		for _, ses := range a.closed {
			for i := range ses.recent {
				ses.recent[i].request = brief(ses.recent[i].request)
			}
			ses.retire()
		}
		w := &writer{}
		a.pack(w, &s.names)
		s.wallets.put(id, w.b)
		s.indexRounds(a)
	}
	for _, old := range slices.SortedFunc(maps.Keys(s.expired), compareHash) {
		s.cashKeys.add(ID(old[:16]), nil)
		s.cashKeys.expire()
	}
	for _, key := range s.cashOrder {
		rec := s.cash[key]
		sum := keyDigest(key)
		rec.request = packedRequest(rec.request)
		s.cashKeys.add(ID(sum[:16]), s.packCash(rec))
	}
	for _, lookup := range slices.SortedFunc(maps.Keys(s.directory), compareHash) {
		s.storeClaim(s.directory[lookup])
	}
	s.accounts, s.expired, s.cash, s.cashOrder, s.directory = nil, nil, nil, nil, nil
}

// Bits of the first byte of a packed cashRecord.
const (
	cashExpired   = 0x80
	cashReversed  = 0x40
	cashTombstone = 0x20
	cashKind      = 0x1f
)

// cashKey returns the idempotency key of a transaction under the active version. Since
// version 5 a transaction id is scoped to its wallet, because an operator's wallets
// may be in different shards, which cannot see each other's ids. An id stored before
// version 5 remains scoped to the operator.
func (s *Shard) cashKey(operator string, wallet ID, id string) cashKey {
	key := cashKey{operator: operator, id: id}
	if s.version < versionPacked {
		return key
	}
	key.packed = operatorKey(operator, id)
	if s.version < versionFair || s.inMemory(key.packed) {
		return key
	}
	// At most one of the two keys is ever stored, so a retry needs no key file.
	if scoped := walletKey(key.packed, wallet); !s.mayBeOffloaded(key.packed) || s.inMemory(scoped) {
		key.packed = scoped
	}
	return key
}

// operatorKey returns the key of a transaction id that is scoped to its operator.
func operatorKey(operator, id string) ID {
	sum := keyDigest(cashKey{operator: operator, id: id})
	return ID(sum[:16])
}

// walletKey scopes an operatorKey to a wallet.
func walletKey(key, wallet ID) ID {
	half := key[len(wallet)/2:]
	for i := range half {
		half[i] ^= wallet[i] ^ wallet[len(half)+i]
	}
	return key
}

// cashDigest truncates a request digest to the length that the active version stores,
// which is 16 bytes since version 3. The digest only serves to detect a transaction id
// that is reused for a different request. Only the operator could craft two colliding
// requests, and the second would merely return the first one's result instead of being
// refused.
func (s *Shard) cashDigest(request Hash) Hash {
	if s.version >= versionPacked {
		return packedRequest(request)
	}
	return request
}

func packedRequest(request Hash) Hash {
	clear(request[16:])
	return request
}

// cashOf looks up the record of a key. If the key has never been used, both found and
// expired are false.
func (s *Shard) cashOf(key cashKey) (rec cashRecord, found, expired bool) {
	if s.version < versionPacked {
		if rec := s.cash[key]; rec != nil {
			return *rec, true, false
		}
		_, expired = s.expired[keyDigest(key)]
		return rec, false, expired
	}
	var packed []byte
	number, inMemory := s.cashKeys.find(&key.packed)
	if inMemory {
		packed = s.cashKeys.value(number)
	} else {
		packed = s.offloadedRecord(key.packed)
	}
	if packed == nil {
		return rec, false, inMemory || s.mayBeOffloaded(key.packed)
	}
	rec = mustUnpackCash(packed)
	if s.version >= versionKeyRecords && s.age(rec.timeMS) > cashRetentionMS {
		return cashRecord{}, false, true
	}
	rec.number, rec.offloaded = number, !inMemory
	return rec, true, false
}

// isReversed reports whether a transaction has been reversed. A record in a key file cannot be
// marked, so there the key of the reversal decides.
func (s *Shard) isReversed(key cashKey, rec *cashRecord) bool {
	return rec.reversed || rec.offloaded && !mutantForgottenReversal && s.keyUsed(reversalKey(key))
}

// cashFrom reports whether a transaction belongs to the wallet. Since version 3 the
// record does not store the wallet id, but its request digest depends on that id.
// cashFrom therefore computes the digest for this wallet and compares it with the
// stored one.
func (s *Shard) cashFrom(rec *cashRecord, a *account) bool {
	if s.version < versionPacked {
		return rec.wallet == a.id
	}
	if rec.kind == KindChargeback {
		return true // its key has always been scoped to the wallet
	}
	same := &Cash{Wallet: a.id, AmountMinor: rec.amount, Currency: a.currency.Code}
	return rec.request == s.cashDigest(same.digest(rec.kind))
}

// markReversed marks a stored transaction as reversed. rec must have been returned by
// cashOf for key during the current operation.
func (s *Shard) markReversed(key cashKey, rec *cashRecord) {
	if s.version < versionPacked {
		s.cash[key].reversed = true
		return
	}
	if !rec.offloaded {
		s.cashKeys.mark(rec.number, cashReversed)
	}
}

// saveCashResult stores the complete result of a cash operation for retries, in ledger
// versions 1 and 2. Later versions need only the result's journal sequence, which
// keepCash has already stored.
func (s *Shard) saveCashResult(operator, id string, res *Result) {
	if s.version < versionPacked {
		s.cash[cashKey{operator: operator, id: id}].saved = s.saveResult(res)
	}
}

// packCash encodes a record. The returned slice is valid until s.pack is used again.
func (s *Shard) packCash(rec *cashRecord) []byte {
	s.pack.b = s.pack.b[:0]
	rec.pack(&s.pack)
	return s.pack.b
}

func (c *cashRecord) pack(w *writer) {
	flags := byte(c.kind)
	if c.tombstone {
		flags |= cashTombstone
	}
	if c.reversed {
		flags |= cashReversed
	}
	w.byte(flags)
	w.b = append(w.b, c.request[:16]...)
	w.int(c.amount)
	w.int(c.timeMS)
	w.uint(c.saved.seq)
}

// mustUnpackCash decodes a record that has been validated, or that this process has packed.
func mustUnpackCash(b []byte) (rec cashRecord) {
	if err := rec.unpack(b); err != nil {
		panic(fmt.Sprintf("the record of an idempotency key: %v", err))
	}
	return rec
}

func (c *cashRecord) unpack(b []byte) error {
	r := &reader{b: b}
	flags := r.byte()
	if flags&cashExpired != 0 {
		r.fail(ErrDamaged)
	}
	c.kind, c.tombstone, c.reversed = Kind(flags&cashKind), flags&cashTombstone != 0, flags&cashReversed != 0
	copy(c.request[:], r.take(16))
	c.amount, c.timeMS, c.saved.seq = r.int(), r.int(), r.uint()
	return r.done()
}
