package registry

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// maxOperatorsBytes limits the encoded profiles of all operators before roomRules.
const maxOperatorsBytes = 1 << 20

// PutOperator creates or replaces an operator's profile.
type PutOperator struct {
	// Profile is the encoded ledger operation that every shard will apply.
	Profile []byte `json:"profile"`
	// Replaces must be the current revision, which is 0 if there is none.
	Replaces uint64 `json:"replaces"`
	// Summary describes the change in the audit log.
	Summary string `json:"summary"`
}

// Operator returns an operator's profile, or nil if the operator is unknown or only
// node.yaml defines it. Callers must not modify it.
func (s *State) Operator(name string) *wallet.Operator { return s.operators[name] }

// Operators lists the profiles by name. Callers must not modify them.
func (s *State) Operators() []*wallet.Operator {
	return slices.SortedFunc(maps.Values(s.operators), func(a, b *wallet.Operator) int { return cmp.Compare(a.Operator, b.Operator) })
}

// OperatorsEditedAfter is like Operators, but may omit the profiles that have not changed after a
// sequence number.
func (s *State) OperatorsEditedAfter(seq uint64) (edited []*wallet.Operator) {
	for _, o := range s.operatorBytes {
		if o.seq > seq {
			edited = append(edited, s.operators[o.name])
		}
	}
	return edited
}

// CanStore reports whether every replica can decode a profile under the active rules.
func (s *State) CanStore(profile *wallet.Operator) bool {
	return s.rules >= pausedGameRules || !profile.HasPausedGames()
}

func (e *editing) putOperator(op *PutOperator) *Refusal {
	profile, err := wallet.DecodeOperator(op.Profile)
	isValid := err == nil && profile.Check() == nil && e.CanStore(profile)
	if !isValid || profile.Revision() <= op.Replaces {
		return invalid("the operation needs a valid profile with a new revision")
	}
	name := profile.Operator
	if current := e.operators[name].Revision(); current != op.Replaces {
		return refuse(CodeStale, "Read the operator again.", "operator %s is at revision %d", name, current)
	}
	if current := e.operators[name]; current != nil && !current.Area().Equal(profile.Area()) {
		return invalid("operator %s must keep its area, because its player directory never moves", name)
	}
	if refusal, ok := errors.AsType[*wallet.Refusal](profile.CheckCurrencies(e.operators)); ok {
		return invalid("%s", refusal.Detail)
	}
	e.setOperators(profile)
	if size := e.allOperatorBytes(); e.rules < roomRules && size > maxOperatorsBytes {
		return refuse(CodeTooMany, upgradeHint, "the settings of all operators would take %d bytes; the limit is %d", size, maxOperatorsBytes)
	}
	return checkText("the summary", op.Summary, MaxNoteBytes, true)
}

// setOperators stores profiles in a state that is being built.
func (s *State) setOperators(profiles ...*wallet.Operator) {
	if len(profiles) == 0 {
		return
	}
	if s.operators = maps.Clone(s.operators); s.operators == nil {
		s.operators = map[string]*wallet.Operator{}
	}
	s.operatorBytes, s.pins = slices.Clone(s.operatorBytes), slices.Clone(s.pins)
	for _, profile := range profiles {
		before, after := pinsOf(s.operators[profile.Operator]), pinsOf(profile)
		s.countPins(before, after, -1)
		s.countPins(after, before, 1)
		s.operators[profile.Operator] = profile
		s.operatorBytes.put(profile.Operator, s.seq, len(wallet.EncodeOp(profile)))
	}
}

func (s *State) allOperatorBytes() (size int) {
	for _, o := range s.operatorBytes {
		size += o.value
	}
	return size
}

// describe completes the audit event of an applied operation.
func (op *PutOperator) describe(event *Event) {
	if profile, err := wallet.DecodeOperator(op.Profile); err == nil {
		event.Action, event.Operator = "operator changed", profile.Operator
		event.About = fmt.Sprintf("%s revision %d: %s", profile.Operator, profile.Revision(), op.Summary)
	}
}

func (s *State) encodeOperators() (encoded [][]byte) {
	for _, profile := range s.Operators() {
		encoded = append(encoded, wallet.EncodeOp(profile))
	}
	return encoded
}

func (s *State) restoreOperators(encoded [][]byte) error {
	profiles := map[string]*wallet.Operator{}
	for _, b := range encoded {
		profile, err := wallet.DecodeOperator(b)
		if err != nil {
			return err
		}
		if profile.Settings == nil || profiles[profile.Operator] != nil {
			return errors.New("an operator has no revision or is listed twice")
		}
		profiles[profile.Operator] = profile
	}
	s.setOperators(slices.Collect(maps.Values(profiles))...)
	return nil
}
