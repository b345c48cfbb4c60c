package wallet

import (
	"fmt"
	"maps"
	"slices"
)

// packedState is what a shard holds packed from version 3 on. Persons and
// transaction ids are found by the first 16 bytes of a digest.
type packedState struct {
	ages     ages
	names    names
	wallets  tree
	persons  tree
	cashKeys keyLog
	// cashSinceMS is the time of the oldest live key; 0 where it is not known. It
	// only saves the look at that key.
	cashSinceMS int64
}

func (p *packedState) init() {
	p.ages = ages{now: 1}
	p.wallets.ages, p.persons.ages, p.cashKeys.ages = &p.ages, &p.ages, &p.ages
}

// packAll is the step to version 3: in order of the keys, so that replicas which
// got here by different ways number the names alike.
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
	}
	for _, old := range slices.SortedFunc(maps.Keys(s.expired), compareHash) {
		s.cashKeys.add(ID(old[:16]), nil)
		s.cashKeys.expire()
	}
	for _, key := range s.cashOrder {
		rec := s.cash[key]
		sum := expiredKey(key)
		rec.request = packedRequest(rec.request)
		s.cashKeys.add(ID(sum[:16]), s.packCash(rec))
	}
	for _, lookup := range slices.SortedFunc(maps.Keys(s.directory), compareHash) {
		s.storeClaim(s.directory[lookup])
	}
	s.accounts, s.expired, s.cash, s.cashOrder, s.directory = nil, nil, nil, nil, nil
}

// First byte of a packed cash key: its kind and flags, or that it expired.
const (
	cashExpired   = 0x80
	cashReversed  = 0x40
	cashTombstone = 0x20
	cashKind      = 0x1f
)

// cashKey names a transaction as the shard's version looks it up. From version 5 on an id
// names a transaction of one wallet: two wallets of an operator may live in two shards, which
// know nothing of each other's ids. An id that was kept before stays the operator's.
func (s *Shard) cashKey(operator string, wallet ID, id string) cashKey {
	key := cashKey{operator: operator, id: id}
	if s.version < versionPacked {
		return key
	}
	sum := expiredKey(key)
	key.packed = ID(sum[:16])
	if s.version < versionFair {
		return key
	}
	if _, kept := s.cashKeys.find(&key.packed); !kept {
		half := key.packed[len(wallet)/2:]
		for i := range half {
			half[i] ^= wallet[i] ^ wallet[len(half)+i]
		}
	}
	return key
}

// cashDigest is as much of a request's digest as the shard's version keeps: from
// 3 on 16 bytes, since only the operator itself could make two bodies collide,
// and would get an answer of its own in place of a refusal.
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

// cashOf gives what a key came to: a record that was found, or that it expired, or neither.
func (s *Shard) cashOf(key cashKey) (rec cashRecord, found, expired bool) {
	if s.version < versionPacked {
		if rec := s.cash[key]; rec != nil {
			return *rec, true, false
		}
		_, expired = s.expired[expiredKey(key)]
		return rec, false, expired
	}
	number, ok := s.cashKeys.find(&key.packed)
	if !ok {
		return rec, false, false
	}
	b := s.cashKeys.value(number)
	if b == nil {
		return rec, false, true
	}
	rec.number = number
	if err := rec.unpack(b); err != nil {
		panic(fmt.Sprintf("cash key %s: %v", key.packed, err))
	}
	return rec, true, false
}

// cashFrom says whether a transaction was the wallet's. Version 3 keeps no
// wallet beside a key: the request's digest covers it.
func (s *Shard) cashFrom(rec *cashRecord, a *account) bool {
	if s.version < versionPacked {
		return rec.wallet == a.id
	}
	same := &Cash{Wallet: a.id, AmountMinor: rec.amount, Currency: a.currency.Code}
	return rec.request == s.cashDigest(same.digest(rec.kind))
}

// markReversed notes that a transaction was undone, in the record that cashOf gave.
func (s *Shard) markReversed(key cashKey, rec *cashRecord) {
	if s.version < versionPacked {
		s.cash[key].reversed = true
		return
	}
	s.cashKeys.mark(rec.number, cashReversed)
}

// answerCash keeps the result of a cash operation; version 3 knew its sequence
// when it kept the key.
func (s *Shard) answerCash(operator, id string, res *Result) {
	if s.version < versionPacked {
		s.cash[cashKey{operator: operator, id: id}].answer = s.answerOf(res)
	}
}

// packCash gives a record's bytes, good until something else is packed.
func (s *Shard) packCash(rec *cashRecord) []byte {
	w := &s.pack
	w.b = w.b[:0]
	flags := byte(rec.kind)
	if rec.tombstone {
		flags |= cashTombstone
	}
	if rec.reversed {
		flags |= cashReversed
	}
	w.byte(flags)
	w.b = append(w.b, rec.request[:16]...)
	w.int(rec.amount)
	w.int(rec.timeMS)
	w.uint(rec.answer.seq)
	return w.b
}

func (c *cashRecord) unpack(b []byte) error {
	r := &reader{b: b}
	flags := r.byte()
	if flags&cashExpired != 0 {
		r.fail(ErrDamaged)
	}
	c.kind, c.tombstone, c.reversed = Kind(flags&cashKind), flags&cashTombstone != 0, flags&cashReversed != 0
	copy(c.request[:], r.take(16))
	c.amount, c.timeMS, c.answer.seq = r.int(), r.int(), r.uint()
	return r.done()
}
