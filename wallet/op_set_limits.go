package wallet

import "crypto/sha256"

// maxSessionTimeMS is the longest session-time limit.
const maxSessionTimeMS = 24 * 60 * 60 * 1000

// SetLimits changes a wallet's limits. A stricter limit applies at once, and a looser one
// after 24 hours. It requires version 6.
type SetLimits struct {
	Meta
	Wallet ID
	// Key is the idempotency key.
	Key string
	// Currency is required with a loss limit.
	Currency string
	Changes  []LimitChange
	// Restored replaces the wallet's limits and losses. Only a restore sets it.
	Restored *LimitState
}

// LimitChange requests a value for one limit. 0 removes the limit.
type LimitChange struct {
	Kind  LimitKind
	Value int64
}

// Kind implements Op.
func (*SetLimits) Kind() Kind { return KindSetLimits }

func (o *SetLimits) encode(w *writer) {
	o.Meta.encode(w)
	o.encodeRequest(w)
}

func (o *SetLimits) encodeRequest(w *writer) {
	w.id(o.Wallet)
	w.string(o.Key)
	w.string(o.Currency)
	w.uint(uint64(len(o.Changes)))
	for _, c := range o.Changes {
		w.byte(byte(c.Kind))
		w.int(c.Value)
	}
	if o.Restored != nil {
		o.Restored.pack(w)
	}
}

func (o *SetLimits) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Key, o.Currency = r.id(), r.string(), r.string()
	for range r.items() {
		o.Changes = append(o.Changes, LimitChange{LimitKind(r.byte()), r.int()})
	}
	if r.more() {
		o.Restored = r.limitState()
	}
}

func (o *SetLimits) apply(s *Shard) (*Result, error) {
	a := s.account(o.Wallet)
	if a == nil {
		return nil, refuse(CodeUnknownWallet, "no wallet %s", o.Wallet)
	}
	w := &writer{b: []byte{domainRequest, byte(KindSetLimits)}}
	o.encodeRequest(w)
	key, request := scopedKey(o.Wallet[:], o.Key, "limits"), Hash(sha256.Sum256(w.b))
	if res, err := s.decidedKey(key, o.Key, request); res != nil || err != nil {
		return res, err
	}
	if err := o.check(a); err != nil {
		return nil, err
	}
	if a.limits == nil {
		a.limits = &LimitState{}
	}
	if o.Restored != nil {
		*a.limits = *o.Restored
	}
	for _, c := range o.Changes {
		l := s.current(a.limits.Limits[c.Kind])
		switch {
		case ceiling(c.Value) <= ceiling(l.Value):
			l = Limit{Value: c.Value}
		case l.RequestedMS == 0 || l.Pending != c.Value:
			l.Pending, l.RequestedMS = c.Value, s.nowMS
		}
		a.limits.Limits[c.Kind] = l
	}
	s.keepCash(key, &cashRecord{request: s.cashDigest(request), kind: KindSetLimits})
	a.seq++
	return s.walletResult(a), nil
}

func (o *SetLimits) check(a *account) error {
	if !validName(o.Key) || len(o.Changes) > int(limitKinds) || len(o.Changes) == 0 && o.Restored == nil {
		return refuse(CodeInvalid, "setting limits needs a key of 1 to %d bytes and at least one limit", maxKeyBytes)
	}
	for _, c := range o.Changes {
		switch {
		case c.Kind >= limitKinds || c.Value < 0 || c.Value > maxCashMinor:
			return refuse(CodeInvalid, "the %s limit is %d; it must be 0 to %d", c.Kind, c.Value, int64(maxCashMinor))
		case c.Kind == SessionTime && c.Value > maxSessionTimeMS:
			return refuse(CodeInvalid, "the %s limit may be at most 24 hours", c.Kind)
		case (c.Kind != SessionTime || o.Currency != "") && o.Currency != a.currency.Code:
			return refuse(CodeWrongCurrency, "the wallet is in %s, not %.16q", a.currency.Code, o.Currency)
		}
	}
	return o.checkOrigin()
}
