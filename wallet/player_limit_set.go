package wallet

import (
	"crypto/sha256"
	"slices"
)

// maxSessionTimeMS is the longest session-time limit.
const maxSessionTimeMS = 24 * 60 * 60 * 1000

// SetLimits changes a wallet's limits. A stricter limit applies at once, and a looser one
// after 24 hours. It requires version 6.
type SetLimits struct {
	Meta
	Wallet ID
	// Key is the idempotency key.
	Key string
	// Currency is required with a loss limit or a stake cap.
	Currency string
	Changes  []LimitChange
	// Restored replaces the wallet's limits and losses. Only a restore sets it.
	Restored *LimitState
	// Confirm applies pending values that have cooled off. Changes must repeat them. It requires
	// version 7.
	Confirm bool
	// Undone only stores the key of a request that a restore has undone, and whose result it keeps.
	// Only a restore sets it. It requires version 12.
	Undone bool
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
	// No state of version 6 starts with these tags, because they are negative numbers.
	if o.Undone {
		w.byte(tagUndoneLimits)
	}
	if o.isExtended() {
		w.byte(tagExtendedLimits)
		w.bool(o.Confirm)
		encodeRestored(w, o.Restored)
	} else if o.Restored != nil {
		o.Restored.pack(w)
	}
}

func (o *SetLimits) isExtended() bool { return o.Confirm || o.Restored.isExtended() }

func (o *SetLimits) fieldsVersion() uint8 {
	if o.Undone {
		return versionReplay
	}
	if o.isExtended() || slices.ContainsFunc(o.Changes, func(c LimitChange) bool { return c.Kind >= limitKinds && c.Kind < allKinds }) {
		return versionPlayerLimits
	}
	return 0
}

func (o *SetLimits) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Key, o.Currency = r.id(), r.string(), r.string()
	for range r.items() {
		o.Changes = append(o.Changes, LimitChange{LimitKind(r.byte()), r.int()})
	}
	o.Undone = r.tagged(tagUndoneLimits)
	if r.tagged(tagExtendedLimits) {
		o.Confirm, o.Restored = r.bool(), decodeRestored(r)
		r.set(o.isExtended())
	} else if r.more() {
		o.Restored = &LimitState{}
		o.Restored.unpack(r)
	}
}

func (o *SetLimits) key() cashKey { return scopedKey(o.Wallet[:], o.Key, "limits") }

func (o *SetLimits) digest() Hash {
	w := &writer{b: []byte{domainRequest, byte(KindSetLimits)}}
	request := *o
	request.Undone = false
	request.encodeRequest(w)
	return sha256.Sum256(w.b)
}

func (o *SetLimits) apply(s *Shard) (*Result, error) {
	a := s.account(o.Wallet)
	if a == nil {
		return nil, refuse(CodeUnknownWallet, "no wallet %s", o.Wallet)
	}
	key, request := o.key(), o.digest()
	if res, err := s.decidedKey(key, o.Key, request); res != nil || err != nil {
		return res, err
	}
	if err := o.check(s, a); err != nil {
		return nil, err
	}
	if !o.Undone {
		o.carryOut(s, a)
	}
	s.keepCash(key, &cashRecord{request: s.cashDigest(request), kind: KindSetLimits})
	a.seq++
	return s.walletResult(a), nil
}

func (o *SetLimits) carryOut(s *Shard, a *account) {
	if a.hasLimits = true; o.Restored != nil {
		s.restoreLimits(a, o.Restored)
	}
	closed := s.closedBy(a) != nil && !s.isDividing(a)
	for _, c := range o.Changes {
		o.change(s, a, c, closed && c.Kind < lossPeriods)
	}
}

// change applies one change. In a wallet that a sibling has closed, any limit is an increase.
func (o *SetLimits) change(s *Shard, a *account, c LimitChange, closed bool) {
	state := &a.limits
	if s.version >= versionPlayerLimits {
		state.ChangedSeq = s.seq + 1
	}
	if c.Kind == HigherStakes {
		state.HigherStakes = c.Value != 0
		return
	}
	if c.Kind == RealityCheckInterval {
		state.RealityCheckIntervalMS, state.IntervalChangedMS = c.Value, max(s.nowMS, state.IntervalChangedMS+1)
		return
	}
	l := s.inForce(*state.limit(c.Kind), closed)
	// Repeating a request keeps its date, unless fast clocks have put that into the future.
	isPostdated := l.RequestedMS > s.nowMS && s.version >= versionForeignTimes
	switch {
	case o.Confirm, closed && c.Value == 0, !closed && ceiling(c.Value) <= ceiling(l.Value):
		l = Limit{Value: c.Value}
	case l.RequestedMS == 0 || l.Pending != c.Value || isPostdated:
		l.Pending, l.RequestedMS = c.Value, s.nowMS
		l.NeedsConfirmation = s.operators[a.operator].settings().Rules.ConfirmIncreases
	}
	if c.Kind == SessionTime && l != state.Limits[SessionTime] && s.version >= versionPlayerLimits {
		state.TimeChangedMS = max(s.nowMS, state.TimeChangedMS+1)
	}
	*state.limit(c.Kind) = l
}

func (o *SetLimits) check(s *Shard, a *account) error {
	most := allKinds
	if s.version < versionPlayerLimits {
		most = limitKinds
	}
	switch {
	case s.version < o.fieldsVersion():
		return refuseRetryable(CodeUnsupportedVersion, "these limits need ledger version %d, but version %d is active", o.fieldsVersion(), s.version)
	case !validName(o.Key) || len(o.Changes) > int(most) || len(o.Changes) == 0 && o.Restored == nil:
		return refuse(CodeInvalid, "setting limits needs a key of 1 to %d bytes and at least one limit", maxKeyBytes)
	case o.Undone: // it passed the other checks when it was first applied
		return o.checkOrigin()
	}
	for _, c := range o.Changes {
		if err := c.check(&s.operators[a.operator].settings().Rules); err != nil {
			return err
		}
		if (c.Kind < lossPeriods || c.Kind == StakeCap || o.Currency != "") && o.Currency != a.currency.Code {
			return refuse(CodeWrongCurrency, "the wallet is in %s, not %.16q", a.currency.Code, o.Currency)
		}
		if o.Confirm && c.Kind < coolingKinds {
			if err := s.checkConfirmation(*a.limits.limit(c.Kind), c); err != nil {
				return err
			}
		}
	}
	return o.checkOrigin()
}

func (c LimitChange) check(rules *JurisdictionRules) error {
	switch {
	case c.Kind >= allKinds || c.Value < 0 || c.Value > maxCashMinor:
		return refuse(CodeInvalid, "the %s limit is %d; it must be 0 to %d, in minor units or milliseconds", c.Kind, c.Value, int64(maxCashMinor))
	case c.Kind == SessionTime && c.Value > maxSessionTimeMS:
		return refuse(CodeInvalid, "the %s limit may be at most 24 hours", c.Kind)
	case c.Kind == RealityCheckInterval:
		return checkInterval("reality_check_interval_ms", c.Value, stricterLimit(rules.RealityCheckIntervalMS, maxSessionTimeMS))
	}
	return nil
}

func (s *Shard) checkConfirmation(l Limit, c LimitChange) error {
	if l.final() != c.Value {
		return refuse(CodeNoIncreaseDue, "no change of the %s limit to that value is pending", c.Kind)
	}
	if dueMS := s.limitView(c.Kind, l).PendingAtMS; dueMS > s.ClockMS() {
		refusal := refuse(CodeNoIncreaseDue, "the change of the %s limit can be confirmed from %s", c.Kind, formatTime(dueMS))
		refusal.Resume = &Resume{Limit: c.Kind.String(), AtMS: dueMS}
		return refusal
	}
	return nil
}

// Requested returns the requested values by the names of their kinds. After a restore it returns
// all values, because the operations that requested them may be void.
func (o *SetLimits) Requested() map[string]int64 {
	values := map[string]int64{}
	if l := o.Restored; l != nil {
		for kind := range coolingKinds {
			values[kind.String()] = l.limit(kind).final()
		}
		values[RealityCheckInterval.String()], values[HigherStakes.String()] = l.RealityCheckIntervalMS, 0
		if l.HigherStakes {
			values[HigherStakes.String()] = 1
		}
	}
	for _, c := range o.Changes {
		values[c.Kind.String()] = c.Value
	}
	return values
}
