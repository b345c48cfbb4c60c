package gamelogic

import (
	"encoding/hex"
	"errors"
	"fmt"
)

// Errors caused by the caller of Load or Play. No draws were consumed.
var (
	// ErrClosed is returned after Close has begun.
	ErrClosed = errors.New("gamelogic: closed")
	// ErrUnloaded is returned once Host.Unload has been called for the module.
	ErrUnloaded = errors.New("gamelogic: module is unloaded")
	// ErrInUse means that a Simulator of the module is open.
	ErrInUse = errors.New("gamelogic: module is being simulated")
	// ErrNotAllowed means the module's digest is not on the host's allow-list.
	ErrNotAllowed = errors.New("gamelogic: module digest is not on the allow-list")
	// ErrRefusedModule means that a binary or its manifest violates ABI v1.
	ErrRefusedModule = errors.New("gamelogic: module refused")
	// ErrUnknownMode means the manifest has no such bet mode.
	ErrUnknownMode = errors.New("gamelogic: unknown mode")
	// ErrUnknownAction means the action does not exist or the round's state does not offer it.
	ErrUnknownAction = errors.New("gamelogic: unknown action")
	// ErrBadStake means the stake is not a positive multiple of
	// Manifest.StakeMultipleMinor, or gives an invalid round cost or maximum win, for
	// example by overflowing int64.
	ErrBadStake = errors.New("gamelogic: bad stake")
	// ErrBadInput means the module refused the input before it drew anything.
	ErrBadInput = errors.New("gamelogic: bad input")
	// ErrBadState means the round state is too large or was not written by this
	// module.
	ErrBadState = errors.New("gamelogic: bad state")
	// ErrBadDraws means the draws are missing, already used, or were derived for
	// another module.
	ErrBadDraws = errors.New("gamelogic: bad draws")
)

// ErrSelfTest means that this process computed wrong outcomes for known steps, because of a
// fault in the engine or the machine. It says nothing about any game or round.
var ErrSelfTest = errors.New("gamelogic: this machine fails the self-test of the game engine")

// TrapKind classifies a module's fault. The values must not change, because they are
// used as metric labels and stored in incident records.
type TrapKind string

// The kinds of a TrapError.
const (
	// KindTrap means the WebAssembly code trapped, for example on unreachable, an
	// out-of-bounds access or a division by zero.
	KindTrap TrapKind = "trap"
	// KindExhausted means the step ran out of fuel. With the same fuel limit, it does
	// so on every node.
	KindExhausted TrapKind = "exhausted"
	// KindDepth means calls were nested too deeply.
	KindDepth TrapKind = "depth"
	// KindBadOutput means the output violates ABI v1 or the module's manifest.
	KindBadOutput TrapKind = "bad_output"
	// KindTooManyDraws means the step made more draws than the manifest declares.
	KindTooManyDraws TrapKind = "too_many_draws"
	// KindBadDraw means a draw had a zero bound or a bad pointer, or was made outside
	// a step.
	KindBadDraw TrapKind = "bad_draw"
	// KindRefusedAfterDraw means the module returned an error code after a draw.
	// Allowing that would let a module reject outcomes.
	KindRefusedAfterDraw TrapKind = "refused_after_draw"
	// KindInternal means the module returned the internal error code or an unknown
	// code.
	KindInternal TrapKind = "internal"
)

// Incident kinds that do not come from a TrapError. In both cases the module rejects
// its own earlier output, so the open round cannot continue.
const (
	// KindBadState means the module rejected the state that it wrote.
	KindBadState TrapKind = "bad_state"
	// KindRefusedOffer means the module rejected an action that it offered.
	KindRefusedOffer TrapKind = "refused_offer"
)

// IncidentKind returns the kind of incident that the ledger records if an action
// offered by the game fails with err. It returns "" if err is not an incident.
func IncidentKind(err error) TrapKind {
	var trap *TrapError
	switch {
	case errors.As(err, &trap):
		return trap.Kind
	case errors.Is(err, ErrBadState):
		return KindBadState
	case errors.Is(err, ErrUnknownAction), errors.Is(err, ErrBadInput):
		return KindRefusedOffer
	}
	return ""
}

// TrapError reports a module's fault during a step. The step becomes an incident and
// must never be retried with different draws.
type TrapError struct {
	Module [32]byte
	Kind   TrapKind
	// Detail is a human-readable description. Unlike Kind, it may differ between
	// architectures.
	Detail string
	Err    error
}

func (e *TrapError) Error() string {
	s := fmt.Sprintf("gamelogic: module %s: %s", hex.EncodeToString(e.Module[:6]), e.Kind)
	if e.Detail != "" {
		s += ": " + e.Detail
	}
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	return s
}

// Unwrap returns the engine's error, if there is one.
func (e *TrapError) Unwrap() error { return e.Err }

func refuse(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrRefusedModule, fmt.Sprintf(format, args...))
}
