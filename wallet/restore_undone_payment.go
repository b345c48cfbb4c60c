package wallet

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// UndonePayment reserves the transaction id of a payment that a restore has undone (PROTOCOL 47).
// The money has already moved outside the ledger, so when the operator repeats the payment,
// neither a block, a missing approval nor a low balance prevents it. Until then, the amount of a
// debit is reserved too. Only a restore writes this operation. It moves no money, and requires version 7.
type UndonePayment struct {
	Meta
	Payment Payment
	// Epoch, Seq and TimeMS are the payment's position in the ledger that was undone.
	Epoch  uint32
	Seq    uint64
	TimeMS int64
	// MovedMinor is the payment's full amount. It is negative if money left the wallet. For a
	// cancellation, which moved nothing, it is what the cancellation takes from this ledger.
	MovedMinor int64
}

// Kind implements Op.
func (*UndonePayment) Kind() Kind { return KindUndonePayment }

func (o *UndonePayment) encode(w *writer) {
	o.Meta.encode(w)
	w.uint(uint64(o.Epoch))
	w.uint(o.Seq)
	w.int(o.TimeMS)
	w.int(o.MovedMinor)
	w.byte(byte(o.Payment.Kind))
	w.string(o.Payment.Original)
	o.Payment.encode(w) // last, because Cash ends with an optional field
}

func (o *UndonePayment) decode(r *reader) {
	o.Meta.decode(r)
	o.Epoch, o.Seq, o.TimeMS, o.MovedMinor = r.uint32(), r.uint(), r.int(), r.int()
	o.Payment.Kind, o.Payment.Original = Kind(r.byte()), r.uniqueString()
	o.Payment.decode(r)
}

// apply refuses an id that is booked or reserved. A payment that is undone twice thus keeps its
// first position, which is before that of its reversal.
func (o *UndonePayment) apply(s *Shard) (*Result, error) {
	p := &o.Payment
	if _, err := s.cashAccount(p.Operator, p.Wallet, p.TransactionID); err != nil {
		return nil, err
	}
	if p.requestDigest().IsZero() || p.checkOrigin() != nil || max(len(p.Approver), len(p.Original), len(p.Currency)) > maxOriginBytes {
		return nil, refuse(CodeInvalid, "the undone operation is not a valid payment")
	}
	key := p.key(s)
	if s.keyUsed(key) || s.isUndone(key) {
		return nil, refuse(CodeKeyReused, "transaction %q is already booked or reserved", p.TransactionID)
	}
	kept, w := *o, &writer{}
	kept.Meta = Meta{}
	kept.encode(w)
	s.undone.put(key.packed, w.b)
	s.indexUndone(key.packed, o)
	s.work = nil // the wallet has not changed, so this is not one of its records
	return &Result{}, nil
}

// isUndone reports whether an UndonePayment has reserved the key. decidedCash refuses any other
// request with that key, so afterwards this means that the request repeats the undone one.
func (s *Shard) isUndone(key cashKey) bool { return s.undone.get(key.packed) != nil }

// undoneAt returns the payment that has reserved a key, or nil.
func (s *Shard) undoneAt(key ID) *UndonePayment {
	b := s.undone.get(key)
	if b == nil {
		return nil
	}
	o, err := unpackUndone(b)
	if err != nil {
		panic(fmt.Sprintf("undone payment %s: %v", key, err)) // Restore has validated it
	}
	return o
}

func unpackUndone(b []byte) (*UndonePayment, error) {
	o, r := &UndonePayment{}, &reader{b: b}
	if o.decode(r); o.Payment.requestDigest().IsZero() {
		r.fail(errors.New("not a payment"))
	}
	return o, r.done()
}

// Rebooks returns the undone payment that op repeats, or nil.
func (s *Shard) Rebooks(op Op) *UndonePayment {
	if s.undone.count == 0 {
		return nil
	}
	if p, ok := PaymentOf(op); ok {
		if undone := s.undoneAt(p.key(s).packed); undone != nil && undone.Payment.requestDigest() == p.requestDigest() {
			return undone
		}
	}
	return nil
}

// CancelledDepositMinor returns the amount of the deposit that a reversal names, if that is booked
// or undone. A shard with key files needs the reversal's check.
func (s *Shard) CancelledDepositMinor(reversal *Payment) int64 {
	key := s.cashKey(reversal.Operator, reversal.Wallet, reversal.Original)
	if undone := s.undoneAt(key.packed); undone != nil {
		return max(undone.MovedMinor, 0)
	}
	if rec, found, _ := s.cashOf(key); found && rec.kind == KindDeposit && !s.isReversed(key, &rec) {
		return rec.amount
	}
	return 0
}

// UndonePayments returns the undone payments that have been neither repeated nor cancelled, in
// their original order.
func (s *Shard) UndonePayments() (all []*UndonePayment) {
	_ = s.undone.ascend(func(key ID, _ []byte) error {
		all = append(all, s.undoneAt(key))
		return nil
	})
	slices.SortFunc(all, func(a, b *UndonePayment) int { return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Seq, b.Seq)) })
	return all
}
