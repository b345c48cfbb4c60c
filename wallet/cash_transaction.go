package wallet

// TransactionsKeptMS is the minimum time for which a retry of a transaction returns
// its first result.
const TransactionsKeptMS = cashRetentionMS

// Fate is the status of a transaction id.
type Fate uint8

// Fates of a transaction id.
const (
	// NeverSeen means that no request with the id has been applied. One may still be
	// in flight.
	NeverSeen Fate = iota
	// Booked means that the transaction is in the ledger. Reversed means that it was
	// booked and later undone.
	Booked
	Reversed
	// Cancelled means that the transaction was reversed before it arrived, and will be
	// refused if it does.
	Cancelled
	// Expired means that the transaction was applied or cancelled more than
	// TransactionsKeptMS ago.
	Expired
)

// Transaction is the status of a transaction id and the position of its details in the
// journal.
type Transaction struct {
	Fate Fate
	// Seq is the sequence of the transaction's record, or 0 if it has none or has
	// expired.
	Seq uint64
	// ReversedSeq is the sequence of the reversal, or 0 if there is none or it
	// predates version 5.
	ReversedSeq uint64
	// Undone is true if the id is NeverSeen because a restore has undone its payment.
	Undone bool
}

// FindTransaction looks up a transaction id in one of the operator's wallets. A shard with key
// files needs the check of [Shard.CheckTransaction].
func (s *Shard) FindTransaction(operator string, wallet ID, id string) Transaction {
	key := s.cashKey(operator, wallet, id)
	rec, found, old := s.cashOf(key)
	switch {
	case old:
		return Transaction{Fate: Expired}
	case !found:
		return Transaction{Undone: s.isUndone(key)}
	}
	t := Transaction{Fate: Booked, Seq: rec.saved.seq}
	switch {
	case rec.tombstone:
		t.Fate = Cancelled
	case s.isReversed(key, &rec):
		t.Fate = Reversed
	default:
		return t
	}
	if by, found, _ := s.cashOf(reversalKey(key)); found && s.version >= versionFair {
		t.ReversedSeq = by.saved.seq
	}
	return t
}

// reversalKey returns the key under which the reversal of a transaction is stored. It
// is the original transaction's key with the bits of its second half inverted. Keys
// are digests, so a clash with the key of a real transaction id is as hard to produce
// as a digest collision.
func reversalKey(original cashKey) cashKey {
	half := original.packed[len(original.packed)/2:]
	for i := range half {
		half[i] ^= 0xff
	}
	return original
}

// keepReversal stores a second record for the current reversal, so that it can be
// found from the original transaction.
func (s *Shard) keepReversal(original cashKey) {
	if s.version >= versionFair {
		s.keepCash(reversalKey(original), &cashRecord{kind: KindReverse})
	}
}
