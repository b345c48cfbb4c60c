package wallet

import (
	"errors"
	"fmt"
	"slices"
)

// keyOrigin is what the state keeps about a key file, so that the journal can rebuild it. It is
// zero for a file without records.
type keyOrigin struct {
	// firstSeq is the operation that stored the file's first key.
	firstSeq uint64
	// blockKeys holds the sequence and the key of each Block in the file, because the journal does
	// not say which player such a key belongs to.
	blockKeys []byte
}

// originOfOldest returns the origin of a file with the count oldest keys.
func (l *keyLog) originOfOldest(count uint64) (o keyOrigin) {
	if l.live > l.first {
		return o
	}
	// A tombstone has no sequence, but the key that follows it is from the same operation.
	for number := l.first; o.firstSeq == 0 && number < min(l.first+2, l.count); number++ {
		o.firstSeq = mustUnpackCash(l.value(number)).saved.seq
	}
	w := &writer{}
	for number := l.first; number < l.first+count; number++ {
		if record := l.value(number); Kind(record[0]&cashKind) == KindBlock {
			w.uint(mustUnpackCash(record).saved.seq)
			w.id(*l.key(number))
		}
	}
	o.blockKeys = slices.Clone(w.b)
	return o
}

// maxKeysOfOp is the most keys that one operation stores.
const maxKeysOfOp = 3

// A KeyFileBuilder rebuilds a lost key file from the journal. It does not refer to its shard.
type KeyFileBuilder struct {
	// FirstSeq is the first journal record to add.
	FirstSeq uint64

	file          KeyFile
	blockKeys     map[uint64]ID
	inEarlierFile func(ID) (bool, error)
	chargedBack   map[ID]bool
	// items are the encoded keys and records so far.
	items [][]byte
}

// RebuildKeyFile returns a builder for an element of [Shard.KeyFiles], or nil if that file has no
// records. inEarlierFile must report whether one of the files before it has a key.
func (s *Shard) RebuildKeyFile(number int, inEarlierFile func(ID) (bool, error)) *KeyFileBuilder {
	origin := s.keyOrigins[number]
	if origin.firstSeq == 0 {
		return nil
	}
	b := &KeyFileBuilder{
		FirstSeq: origin.firstSeq, file: s.keyFiles[number], inEarlierFile: inEarlierFile, blockKeys: map[uint64]ID{}, chargedBack: map[ID]bool{},
	}
	for r := (reader{b: origin.blockKeys}); r.more(); {
		seq := r.uint()
		b.blockKeys[seq] = r.id()
	}
	return b
}

// Full reports whether the builder needs no more records.
func (b *KeyFileBuilder) Full() bool { return len(b.items) >= int(b.file.Keys)+maxKeysOfOp-1 }

// Add takes the input and the result of the next journal record.
func (b *KeyFileBuilder) Add(input, result []byte) error {
	if len(input) > 0 && Kind(input[0]) == KindPlay { // most records are, and need no decoding
		return nil
	}
	op, opErr := DecodeOp(input)
	res, resErr := DecodeResult(result)
	if err := errors.Join(opErr, resErr); err != nil {
		return err
	}
	keep := func(key ID, rec cashRecord) {
		if rec.timeMS = res.TimeMS; !rec.tombstone {
			rec.saved.seq = res.Seq
		}
		w := &writer{}
		rec.pack(w)
		b.items = append(b.items, appendKeyRecord(nil, &key, w.b))
	}
	if p, ok := PaymentOf(op); ok {
		return b.addPayment(&p, res, keep)
	}
	switch o := op.(type) {
	case *GrantFreeRounds:
		keep(purposeKey(o.Wallet, o.GrantID, purposeGrant).packed, cashRecord{request: o.digest()})
	case *CancelFreeRounds:
		keep(purposeKey(o.Wallet, o.GrantID, purposeCancelGrant).packed, cashRecord{})
	case *SetLimits:
		keep(o.key().packed, cashRecord{request: o.digest(), kind: KindSetLimits})
	case *SignOut:
		keep(o.key().packed, cashRecord{request: o.digest(), kind: KindSignOut})
	case *Block:
		if key, stored := b.blockKeys[res.Seq]; stored {
			keep(key, cashRecord{request: o.digest(), kind: KindBlock})
		}
	}
	return nil
}

func (b *KeyFileBuilder) addPayment(p *Payment, res *Result, keep func(ID, cashRecord)) error {
	keyOf := func(id string) cashKey { return cashKey{packed: walletKey(operatorKey(p.Operator, id), p.Wallet)} }
	keep(keyOf(p.TransactionID).packed, cashRecord{request: p.requestDigest(), kind: p.Kind, amount: p.AmountMinor})
	switch {
	case p.Kind == KindReverse:
		if res.Tombstone {
			keep(keyOf(p.Original).packed, cashRecord{tombstone: true})
		}
		keep(reversalKey(keyOf(p.Original)).packed, cashRecord{kind: KindReverse})
	case p.Original != "": // only the first chargeback of a deposit marks it
		key := purposeKey(p.Wallet, p.Original, purposeChargedBack).packed
		if marked, err := b.inEarlierFile(key); err != nil || marked || b.chargedBack[key] {
			return err
		}
		b.chargedBack[key] = true
		keep(key, cashRecord{})
	}
	return nil
}

// Content returns the file, or an error if the records that were added do not yield its digest.
func (b *KeyFileBuilder) Content() ([]byte, error) {
	// The first operation may have left some of its keys in the previous file.
	for skip := 0; skip < maxKeysOfOp && skip+int(b.file.Keys) <= len(b.items); skip++ {
		content := []byte(recordFileMagic)
		for _, item := range b.items[skip:][:b.file.Keys] {
			content = append(content, item...)
		}
		if b.file.Check(content) == nil {
			return content, nil
		}
	}
	return nil, fmt.Errorf("the journal from sequence %d on does not yield key file %s", b.FirstSeq, b.file.Digest)
}
