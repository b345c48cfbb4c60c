package wallet

import (
	"errors"
	"slices"
)

// KeyCheck is what a proposer has found out about an operation's idempotency keys. Apply cannot
// read the key files, so once a shard has any, every key that is neither in memory nor listed
// here counts as expired (PROTOCOL 53).
type KeyCheck struct {
	// Unused lists keys that are not among the first Among keys that the shard ever stored.
	Unused []ID
	Among  uint64
	// Found lists the keys that have records. That includes those in memory, because they may
	// leave it before the operation is applied. It is valid if HasRecords is true, which
	// requires version 11.
	Found      []KeyRecord
	HasRecords bool
}

// A keyedOp looks up idempotency keys that expire. keys returns all that it may look up.
type keyedOp interface {
	keys() []ID
}

// CheckKeys starts the check of an operation. It lists the keys that are not in memory as unused.
// The caller must call [KeyCheck.Use] for those that are in the present [Shard.KeyFiles].
func (s *Shard) CheckKeys(op Op) *KeyCheck {
	if o, ok := op.(keyedOp); ok {
		return s.checkKeys(o.keys())
	}
	return s.checkKeys(nil)
}

// CheckTransaction is like CheckKeys, for [Shard.FindTransaction].
func (s *Shard) CheckTransaction(operator string, wallet ID, id string) *KeyCheck {
	return s.checkKeys(transactionKeys(operator, wallet, id))
}

func (s *Shard) checkKeys(keys []ID) *KeyCheck {
	inMemory, inFiles := s.CountKeys()
	check := &KeyCheck{Among: inMemory + inFiles, HasRecords: s.version >= versionKeyRecords}
	check.Unused = slices.DeleteFunc(keys, func(key ID) bool {
		number, found := s.cashKeys.find(&key)
		if found {
			check.addRecord(KeyRecord{key, s.cashKeys.value(number)})
		}
		return found
	})
	return check
}

// Use records that a key file has one of the keys that were listed as unused.
func (c *KeyCheck) Use(found KeyRecord) {
	c.Unused = slices.DeleteFunc(c.Unused, func(key ID) bool { return key == found.Key })
	c.addRecord(found)
}

func (c *KeyCheck) addRecord(found KeyRecord) {
	if c.HasRecords && len(found.Record) > 0 {
		c.Found = append(c.Found, KeyRecord{found.Key, slices.Clone(found.Record)})
	}
}

func (s *Shard) inMemory(key ID) bool {
	_, ok := s.cashKeys.find(&key)
	return ok
}

// Covers reports whether a check accounts for all key files. It no longer does once a key that was
// stored after it has left memory. A nil check covers none.
func (s *Shard) Covers(check *KeyCheck) bool {
	switch {
	case s.offloadedKeys == 0:
		return true
	case check == nil, check.Among < s.offloadedKeys && !mutantStaleKeyCheck:
		return false
	}
	filesHaveRecords := s.keyOrigins[len(s.keyOrigins)-1].firstSeq != 0
	return check.HasRecords || !filesHaveRecords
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

// offloadedRecord returns the record of a key that is not in memory, or nil if the check has none.
func (s *Shard) offloadedRecord(key ID) []byte {
	if s.offloadedKeys != 0 && s.Covers(s.keyCheck) {
		for _, found := range s.keyCheck.Found {
			if found.Key == key {
				return found.Record
			}
		}
	}
	return nil
}

// mayBeOffloaded reports whether a key that is not in memory must be treated as used.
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

func (o *CheckedOp) fieldsVersion() uint8 {
	if o.Check.HasRecords {
		return versionKeyRecords
	}
	return 0
}

func (o *CheckedOp) encode(w *writer) {
	w.uint(o.Check.Among)
	w.uint(uint64(len(o.Check.Unused)))
	for _, key := range o.Check.Unused {
		w.id(key)
	}
	if o.Check.HasRecords {
		w.byte(tagKeyRecords)
		w.uint(uint64(len(o.Check.Found)))
		for _, found := range o.Check.Found {
			w.id(found.Key)
			w.bytes(found.Record)
		}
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
	if o.Check.HasRecords = r.tagged(tagKeyRecords); o.Check.HasRecords {
		for range r.items() {
			o.Check.Found = append(o.Check.Found, KeyRecord{r.id(), r.bytes()})
		}
	}
	if kind := Kind(r.byte()); kind.known() {
		o.Op = kinds[kind].goType.new()
	}
	if !o.isValid() {
		r.fail(errors.New("the checked operation has no keys, or an invalid record"))
		return
	}
	o.Op.decode(r)
}

func (o *CheckedOp) isValid() bool {
	_, keyed := o.Op.(keyedOp)
	invalid := func(found KeyRecord) bool { return new(cashRecord).unpack(found.Record) != nil }
	return keyed && ownOp(o.Op) && !slices.ContainsFunc(o.Check.Found, invalid)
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
		keys = append(append(keys, transactionKeys(operator, wallet, original)...), purposeKey(wallet, original, purposeChargedBack).packed)
	}
	return keys
}

// transactionKeys returns the keys of a transaction id and of its reversal.
func transactionKeys(operator string, wallet ID, id string) []ID {
	keys := paymentKeys(operator, wallet, id, "")
	return append(keys, reversalKey(cashKey{packed: keys[0]}).packed, reversalKey(cashKey{packed: keys[1]}).packed)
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
