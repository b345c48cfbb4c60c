package wallet

// TransactionsKeptMS is how long a transaction id answers at least.
const TransactionsKeptMS = cashRetentionMS

// Fate is what became of a transaction id.
type Fate uint8

// Fates of a transaction id.
const (
	// NeverSeen: no copy of it was applied. One may still be on its way.
	NeverSeen Fate = iota
	// Booked: it is in the ledger, and Reversed: it was undone since.
	Booked
	Reversed
	// Cancelled: it was reversed before it arrived, and is refused when it does.
	Cancelled
	// Expired: it was applied or cancelled longer ago than its key is kept.
	Expired
)

// Transaction is what the state knows of a transaction id; the journal has the rest.
type Transaction struct {
	Fate Fate
	// Seq is the sequence of its record, 0 where it has none or is expired.
	Seq uint64
	// ReversedSeq is that of its reversal, 0 where there is none or it is older than version 5.
	ReversedSeq uint64
}

// FindTransaction looks up what a transaction id is for a wallet of the operator.
func (s *Shard) FindTransaction(operator string, wallet ID, id string) Transaction {
	key := s.cashKey(operator, wallet, id)
	rec, found, old := s.cashOf(key)
	switch {
	case old:
		return Transaction{Fate: Expired}
	case !found:
		return Transaction{}
	}
	t := Transaction{Fate: Booked, Seq: rec.answer.seq}
	switch {
	case rec.tombstone:
		t.Fate = Cancelled
	case rec.reversed:
		t.Fate = Reversed
	default:
		return t
	}
	if by, found, _ := s.cashOf(reversalKey(key)); found && s.version >= versionFair {
		t.ReversedSeq = by.answer.seq
	}
	return t
}

// reversalKey is a second name of a reversal: that of what it undoes, with the bits of its
// second half turned. To find an id that leads there is as hard as to find two with one
// digest.
func reversalKey(original cashKey) cashKey {
	half := original.packed[len(original.packed)/2:]
	for i := range half {
		half[i] ^= 0xff
	}
	return original
}

// keepReversal keeps a reversal under its second name, beside its own key.
func (s *Shard) keepReversal(original cashKey) {
	if s.version >= versionFair {
		s.keepCash(reversalKey(original), &cashRecord{kind: KindReverse})
	}
}
