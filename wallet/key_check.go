package wallet

import (
	"errors"
	"slices"
)

// KeyCheck is what a proposer has found out about an operation's idempotency keys. Apply cannot
// read the key files, so once a shard has any, every key that is neither in memory nor in
// Unused counts as expired (PROTOCOL 53).
type KeyCheck struct {
	// Unused lists keys that are not among the first Among keys that the shard ever stored.
	Unused []ID
	Among  uint64
}

// A keyedOp looks up idempotency keys that expire. keys returns all that it may look up.
type keyedOp interface {
	keys() []ID
}

// CheckKeys starts the check of an operation. It lists the keys that are not in memory, and the
// caller must remove those that are in the present [Shard.KeyFiles].
func (s *Shard) CheckKeys(op Op) *KeyCheck {
	inMemory, inFiles := s.CountKeys()
	check := &KeyCheck{Among: inMemory + inFiles}
	if o, ok := op.(keyedOp); ok {
		check.Unused = slices.DeleteFunc(o.keys(), s.inMemory)
	}
	return check
}

func (s *Shard) inMemory(key ID) bool {
	_, ok := s.cashKeys.find(&key)
	return ok
}

// Covers reports whether a check accounts for all key files. A nil check covers none. The keys
// that were stored after a check stay in memory for months, so it outlasts its request.
func (s *Shard) Covers(check *KeyCheck) bool {
	return s.offloadedKeys == 0 || check != nil && check.Among >= s.offloadedKeys
}

// WithCheck returns a view of the shard whose look-ups of keys use check. It is only for reading,
// and is valid until the shard changes.
func (s *Shard) WithCheck(check *KeyCheck) *Shard {
	if s.offloadedKeys == 0 {
		return s
	}
	view := *s
	view.keyCheck = check
	return &view
}

// NeedsCheck reports whether op must be proposed as a [CheckedOp].
func (s *Shard) NeedsCheck(op Op) bool {
	if s.offloadedKeys == 0 {
		return false
	}
	_, keyed := op.(keyedOp)
	return keyed
}

// WithNewKeys prepares an operation for the log without reading the key files. The caller must
// know that its keys were never used, for example because it has just made them up.
func (s *Shard) WithNewKeys(op Op) Op {
	if !s.NeedsCheck(op) {
		return op
	}
	return &CheckedOp{Op: op, Check: *s.CheckKeys(op)}
}

// mayBeOffloaded reports whether a key that is not in memory must be treated as expired.
func (s *Shard) mayBeOffloaded(key ID) bool {
	return s.offloadedKeys != 0 && (!s.Covers(s.keyCheck) || !slices.Contains(s.keyCheck.Unused, key))
}

// CheckedOp carries an operation and the check of its keys through the log. The result and the
// journal record are those of Op alone. It requires version 7.
type CheckedOp struct {
	Op    Op
	Check KeyCheck
}

// Kind implements Op.
func (*CheckedOp) Kind() Kind { return KindChecked }

func (o *CheckedOp) meta() Meta { return Meta{} }

func (o *CheckedOp) checkOrigin() error { return nil }

func (o *CheckedOp) encode(w *writer) {
	w.uint(o.Check.Among)
	w.uint(uint64(len(o.Check.Unused)))
	for _, key := range o.Check.Unused {
		w.id(key)
	}
	if o.Op != nil {
		w.b = append(w.b, EncodeOp(o.Op)...)
	}
}

func (o *CheckedOp) decode(r *reader) {
	o.Check.Among = r.uint()
	for range r.items() {
		o.Check.Unused = append(o.Check.Unused, r.id())
	}
	if kind := Kind(r.byte()); kind.known() {
		o.Op = kinds[kind].goType.new()
	}
	if !o.isValid() {
		r.fail(errors.New("the checked operation has no keys"))
		return
	}
	o.Op.decode(r)
}

func (o *CheckedOp) isValid() bool {
	_, keyed := o.Op.(keyedOp)
	return keyed && ownOp(o.Op)
}

func (o *CheckedOp) apply(s *Shard) (*Result, error) {
	s.keyCheck = &o.Check
	defer func() { s.keyCheck = nil }()
	return s.applyOp(o.Op)
}

// paymentKeys returns the keys of a transaction id, and of the one that it refers to, if any.
func paymentKeys(operator string, wallet ID, id, original string) []ID {
	old := operatorKey(operator, id)
	keys := []ID{old, walletKey(old, wallet)}
	if original != "" {
		old = operatorKey(operator, original)
		keys = append(keys, old, walletKey(old, wallet), purposeKey(wallet, original, purposeChargedBack).packed)
	}
	return keys
}

func (o *Cash) keys() []ID { return paymentKeys(o.Operator, o.Wallet, o.TransactionID, "") }

func (o *Reverse) keys() []ID { return paymentKeys(o.Operator, o.Wallet, o.TransactionID, o.Original) }

func (o *Chargeback) keys() []ID {
	return paymentKeys(o.Operator, o.Wallet, o.TransactionID, o.Original)
}

func (o *UndonePayment) keys() []ID { return o.Payment.keys() }

func (o *GrantFreeRounds) keys() []ID {
	return []ID{purposeKey(o.Wallet, o.GrantID, purposeGrant).packed}
}

func (o *CancelFreeRounds) keys() []ID {
	return []ID{purposeKey(o.Wallet, o.GrantID, purposeGrant).packed, purposeKey(o.Wallet, o.GrantID, purposeCancelGrant).packed}
}

func (o *Block) keys() []ID { return []ID{o.key().packed} }

func (o *SetLimits) keys() []ID { return []ID{o.key().packed} }

func (o *SignOut) keys() []ID { return []ID{o.key().packed} }
