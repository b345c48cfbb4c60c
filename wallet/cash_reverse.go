package wallet

import (
	"crypto/sha256"
	"math"
)

// Reverse undoes a deposit, withdrawal or chargeback of the same wallet. If part of a reversed
// deposit has already been spent, that part is reported as the shortfall.
type Reverse struct {
	Meta
	Operator      string
	Wallet        ID
	TransactionID string
	Original      string
	Approver      string
	// ApproverVerified is true if Approver is the subject of a personal token that
	// approved this payment. It requires version 6.
	ApproverVerified bool
}

// Kind implements Op.
func (*Reverse) Kind() Kind { return KindReverse }

func (o *Reverse) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Operator)
	w.id(o.Wallet)
	w.string(o.TransactionID)
	w.string(o.Original)
	w.string(o.Approver)
	encodeVerified(w, o.ApproverVerified)
}

func (o *Reverse) decode(r *reader) {
	o.Meta.decode(r)
	o.Operator, o.Wallet, o.TransactionID = r.string(), r.id(), r.uniqueString()
	o.Original, o.Approver = r.uniqueString(), r.string()
	o.ApproverVerified = decodeVerified(r)
}

func (o *Reverse) fieldsVersion() uint8 { return versionActorsIf(o.ApproverVerified) }

func (o *Reverse) digest() Hash {
	b := append(make([]byte, 0, 96), domainRequest, byte(KindReverse))
	return sha256.Sum256(appendString(append(b, o.Wallet[:]...), o.Original))
}

func (o *Reverse) apply(s *Shard) (*Result, error) {
	key := s.cashKey(o.Operator, o.Wallet, o.TransactionID)
	if res, err := s.decidedCash(key, o.digest); res != nil || err != nil {
		return res, err
	}
	a, err := s.cashAccount(o.Operator, o.Wallet, o.TransactionID)
	if err != nil {
		return nil, err
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	if len(o.Approver) > maxOriginBytes {
		return nil, refuse(CodeInvalid, "an approver's name may have at most %d bytes", maxOriginBytes)
	}
	if o.Original == "" || len(o.Original) > maxKeyBytes || o.Original == o.TransactionID {
		return nil, refuse(CodeInvalid, "a reversal needs the id of the original transaction, which must differ from its own id")
	}
	if err := s.needsSecond(key, o.Meta, o.Approver, o.ApproverVerified); err != nil {
		return nil, err
	}
	originalKey := s.cashKey(o.Operator, o.Wallet, o.Original)
	original, found, old := s.cashOf(originalKey)
	if old {
		return nil, refuse(CodeKeyExpired, "transaction %q is older than the retention of keys", o.Original)
	}
	// The key of a reversal outlasts the original's if a key file is written off. It must not be stored twice.
	hasReversal := s.version >= versionKeyRecords && !mutantForgottenReversal && s.keyUsed(reversalKey(originalKey))
	if hasReversal || original.tombstone || original.reversed {
		return nil, refuse(CodeAlreadyReversed, "transaction %q is reversed already", o.Original)
	}
	rec := &cashRecord{request: s.cashDigest(o.digest()), kind: KindReverse}
	if !found {
		res, err := s.moveCash(a, 0, key, rec)
		if err != nil {
			return nil, err
		}
		s.keepCash(originalKey, &cashRecord{tombstone: true, wallet: a.id})
		s.keepReversal(originalKey)
		res.Tombstone = true
		return res, nil
	}
	switch {
	case original.kind == KindReverse:
		return nil, refuse(CodeReversalOfReversal, "transaction %q is itself a reversal", o.Original)
	case original.kind == KindCorrection: // a reversal may need only one person
		return nil, refuse(CodeInvalid, "transaction %q is a correction: undo it with another correction", o.Original)
	case !s.cashFrom(&original, a):
		return nil, refuse(CodeWalletMismatch, "transaction %q belongs to another wallet", o.Original)
	case s.chargedBack(a.id, o.Original):
		return nil, refuse(CodeChargedBack, "deposit %q has a chargeback", o.Original)
	}
	delta, short := original.amount, int64(0)
	if original.kind == KindDeposit {
		delta = -min(original.amount, a.balance)
		short = original.amount + delta
	} else if delta > math.MaxInt64-a.balance-a.exposure() {
		return nil, refuse(CodeOverflow, "balance and open rounds would overflow 64 bits")
	}
	debt, err := Add(a.debt, short)
	if err != nil {
		return nil, refuse(CodeOverflow, "the wallet's debt would overflow 64 bits")
	}
	res, err := s.moveCash(a, delta, key, rec)
	if err != nil {
		return nil, err
	}
	if short != 0 && s.version >= versionFair {
		a.debt, res.DebtMinor = debt, debt
	}
	s.markReversed(originalKey, &original)
	s.keepReversal(originalKey)
	res.ShortfallMinor = short
	return res, nil
}

func (o *Reverse) decided(s *Shard) (*Result, error) {
	return s.decidedCash(s.cashKey(o.Operator, o.Wallet, o.TransactionID), o.digest)
}

func (o *Reverse) remember(s *Shard, res *Result) {
	s.saveCashResult(o.Operator, o.TransactionID, res)
}
