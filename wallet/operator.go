package wallet

import (
	"fmt"
	"slices"
)

// CodeStaleProfile means that the shard has the same or a later revision of a profile.
const CodeStaleProfile Code = "stale_profile"

// Operator sets the profile of an operator (a casino brand).
type Operator struct {
	Meta
	Operator     string
	Jurisdiction string
	// MinCycleMS is the shortest time between two rounds of a wallet.
	MinCycleMS int64
	// SecondApprover requires dual approval for withdrawals and reversals.
	SecondApprover bool
	// Settings is nil unless the registry manages the operator. It needs ledger version 6.
	Settings *OperatorSettings
}

// Kind implements Op.
func (*Operator) Kind() Kind { return KindOperator }

func (o *Operator) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Operator)
	w.string(o.Jurisdiction)
	w.int(o.MinCycleMS)
	w.bool(o.SecondApprover)
	if o.Settings != nil {
		o.Settings.encode(w)
	}
}

func (o *Operator) decode(r *reader) {
	o.Meta.decode(r)
	o.Operator, o.Jurisdiction, o.MinCycleMS, o.SecondApprover = r.string(), r.string(), r.int(), r.bool()
	if o.Settings = nil; r.more() {
		o.Settings = &OperatorSettings{}
		o.Settings.decode(r)
	}
}

func (o *Operator) fieldsVersion() uint8 {
	if o.HasPausedGames() {
		return versionPausedGames
	}
	if o.settings().SeamlessEpoch != 0 {
		return versionAreaEpochs
	}
	if o.Area() != nil {
		return versionAreas
	}
	if slices.ContainsFunc(o.Jackpots(), func(p JackpotPool) bool { return p.CapRule == CapRuleEqualShares }) {
		return versionEqualShares
	}
	if o.settings().hasPoolOptions() {
		return versionCapRule
	}
	if o.settings().hasJackpots() {
		return versionJackpots
	}
	if o.settings().Catalogue.hasPins() {
		return versionPins
	}
	if o.settings().Rules.GameSwitchMS != 0 {
		return versionGameSwitch
	}
	if len(o.Currencies()) != 0 {
		return versionCurrencies
	}
	if o.Seamless() {
		return versionSeamless
	}
	if o.settings().hasLimitRules() {
		return versionPlayerLimits
	}
	return versionActorsIf(o.Settings != nil)
}

// ForShards returns a copy of the profile without the display names of tiers. They decide nothing,
// and a verifier of ledger version 8 rejects a journal that has them, so they stay in the registry.
func (o *Operator) ForShards() *Operator {
	return o.WithPools(func(p *JackpotPool) { p.DisplayNames = nil })
}

// WithPools returns a copy of the profile in which change has been applied to each pool.
func (o *Operator) WithPools(change func(*JackpotPool)) *Operator {
	next := *o
	if o.Settings != nil {
		next.Settings = new(*o.Settings)
		next.Settings.Jackpots = slices.Clone(o.Jackpots())
		for i := range next.Settings.Jackpots {
			change(&next.Settings.Jackpots[i])
		}
	}
	return &next
}

func (o *Operator) apply(s *Shard) (*Result, error) {
	if needed := o.fieldsVersion(); s.version < needed {
		return nil, refuseRetryable(CodeUnsupportedVersion, "an operator's settings need ledger version %d, but version %d is active", needed, s.version)
	}
	if err := o.Check(); err != nil {
		return nil, err
	}
	if held := s.operators[o.Operator].Revision(); held > 0 && o.Revision() <= held {
		return nil, refuseRetryable(CodeStaleProfile, "the registry manages operator %q, which is at revision %d", o.Operator, held)
	}
	if err := o.CheckCurrencies(s.operators); err != nil {
		return nil, err
	}
	s.setOperator(new(*o))
	return &Result{Jurisdiction: o.Jurisdiction}, nil
}

// DecodeOperator is like [DecodeOp], for an operation that must be an Operator.
func DecodeOperator(b []byte) (*Operator, error) {
	op, err := DecodeOp(b)
	if err != nil {
		return nil, err
	}
	profile, ok := op.(*Operator)
	if !ok {
		return nil, fmt.Errorf("operation %s in place of a profile: %w", op.Kind(), ErrDamaged)
	}
	return profile, nil
}
