package gamelogic

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/tetratelabs/wazero/api"
)

// Layout of ABI v1; docs/reference/abi.md is its specification.
const (
	abiMajor     = 1
	abiMinor     = 1 // highest minor version that this host supports
	ioSize       = 64 << 10
	inputSize    = 16 << 10
	outputOffset = inputSize
	outputSize   = ioSize - inputSize
	headerSize   = 32 // size of the input header, and of the output header
	flagClosed   = 1
	pageSize     = 64 << 10
)

// Error codes that a module returns in place of the length of its output.
const (
	codeBadInput      = -1
	codeBadState      = -3
	codeUnknownAction = -4
)

// Step is one player action within a round.
type Step struct {
	Mode   string // name of a bet mode
	Action string // name of an action
	Choice uint32 // the option picked, in [0, Action.Choices); 0 if the action has no options
	// StakeMinor is the round's base stake in minor units, and is the same in every
	// step. Mode.CostMinor derives the cost of the round from it.
	StakeMinor int64
	// WonMinor is the total win of the round's earlier steps. It is used to enforce
	// the declared maximum win across the whole round.
	WonMinor int64
	// State is the state that the previous step returned. It is empty for the first
	// step of a round.
	State []byte
	Draws *Draws
	// WonFraction is what the earlier steps won beyond WonMinor. AddWin maintains both.
	WonFraction int64
}

// Outcome is the result of a step.
type Outcome struct {
	WinMinor     int64    // win of this step only, ≥ 0
	Closed       bool     // the round is over
	NextActions  []string // actions offered next; empty if closed; must not be modified
	State        []byte   // for the next step, empty when closed
	Presentation []byte   // for the client, not read by the host
	DrawCount    int
	DrawsDigest  [32]byte // Draws.Digest
	// Fuel is the fuel that the step consumed (see package meter), and is the same on
	// every node. After KindExhausted it is the whole budget. After any other trap it
	// may omit the last few charges.
	Fuel int64
	// WinFraction is what the step won beyond WinMinor, in [0, FractionsPerMinor). It is 0
	// unless the game has a unit stake that does not divide the stake.
	WinFraction int64
}

// Play evaluates one step in a pooled instance. If it returns a *TrapError, the
// Outcome still holds DrawCount, DrawsDigest and Fuel, so that the incident can be
// recorded. With other errors, the Outcome is empty.
func (m *Module) Play(ctx context.Context, s Step) (Outcome, error) {
	p, err := m.prepare(&s)
	if err != nil {
		return Outcome{}, err
	}
	in, err := m.acquire(ctx)
	if err != nil {
		return Outcome{}, err
	}
	var out Outcome
	err = m.run(in, &s, &p, &out)
	out.keep()
	m.release(ctx, in, reusable(err))
	return seal(out, s.Draws, err), err
}

// seal sets DrawsDigest if the step succeeded or trapped.
func seal(out Outcome, d *Draws, err error) Outcome {
	if err == nil || !reusable(err) {
		out.DrawsDigest = d.Digest()
	}
	return out
}

// Replay evaluates one step in a fresh instance and then discards the instance.
// Verifiers use it to check an outcome independently of the pool.
func (m *Module) Replay(ctx context.Context, s Step) (Outcome, error) {
	p, err := m.prepare(&s)
	if err != nil {
		return Outcome{}, err
	}
	pooled, err := m.acquire(ctx) // hold a pool slot so that Close waits for the replay
	if err != nil {
		return Outcome{}, err
	}
	defer m.release(ctx, pooled, true)
	in, err := m.instantiate(ctx)
	if err != nil {
		return Outcome{}, err
	}
	defer in.close(ctx)
	var out Outcome
	err = m.run(in, &s, &p, &out)
	out.keep()
	return seal(out, s.Draws, err), err
}

// keep copies State and Presentation out of the instance's memory, in one allocation.
// It limits the capacity of State so that an append cannot overwrite Presentation.
func (o *Outcome) keep() {
	n := len(o.State)
	blob := append(append([]byte(nil), o.State...), o.Presentation...)
	o.State, o.Presentation = blob[:n:n], blob[n:]
	if n == 0 {
		o.State = nil
	}
}

// reusable reports whether an instance can be reused after a step returned err.
func reusable(err error) bool {
	if err == nil {
		return true
	}
	var trap *TrapError
	return !errors.As(err, &trap)
}

// wager is a validated mode and stake.
type wager struct {
	mode       string
	stakeMinor int64
	modeID     uint32
	mostMinor  int64 // maximum win of the round
}

// plan is a validated step, with its mode and action resolved to IDs.
type plan struct {
	mode, action uint32
	leftMinor    int64 // less wonFraction, the maximum that this step may pay
	wonFraction  int64
	stakeMinor   int64
	moduleStake  int64 // the stake that the module receives
}

// prepare validates a step before any draw is made.
func (m *Module) prepare(s *Step) (p plan, err error) {
	w, err := m.wager(s.Mode, s.StakeMinor)
	if err != nil {
		return plan{}, err
	}
	err = m.plan(&w, s, &p)
	return p, err
}

// wager validates the mode and stake, which are the same in every step of a round.
func (m *Module) wager(name string, stakeMinor int64) (wager, error) {
	mode, ok := m.manifest.Mode(name)
	if !ok {
		return wager{}, fmt.Errorf("%w: %q", ErrUnknownMode, name)
	}
	if err := m.manifest.CheckStake(stakeMinor); err != nil {
		return wager{}, err
	}
	if _, _, err := m.manifest.Cost(mode, stakeMinor); err != nil {
		return wager{}, err
	}
	most, err := mode.MaxWinMinor(stakeMinor)
	if err != nil {
		return wager{}, err
	}
	return wager{mode: name, stakeMinor: stakeMinor, modeID: mode.ID, mostMinor: most}, nil
}

// plan validates the fields that vary from step to step, and fills in *p.
func (m *Module) plan(w *wager, s *Step, p *plan) error {
	if err := m.position(w, s, p); err != nil {
		return err
	}
	action := m.manifest.find(s.Action)
	if action == nil {
		return fmt.Errorf("%w: %q", ErrUnknownAction, s.Action)
	}
	if s.Choice != 0 {
		if err := action.CheckChoice(s.Choice); err != nil {
			return err
		}
	}
	if err := s.Draws.serves(&m.digest); err != nil {
		return err
	}
	p.action = action.ID
	return nil
}

// position validates the round's winnings so far and the size of its state.
func (m *Module) position(w *wager, s *Step, p *plan) error {
	if s.WonMinor < 0 || s.WonFraction < 0 || s.WonFraction >= FractionsPerMinor || s.WonMinor > w.mostMinor-min(s.WonFraction, 1) {
		return fmt.Errorf("%w: the round has won %d of at most %d", ErrBadInput, s.WonMinor, w.mostMinor)
	}
	if len(s.State) > m.manifest.MaxState {
		return fmt.Errorf("%w: %d bytes, at most %d", ErrBadState, len(s.State), m.manifest.MaxState)
	}
	p.mode, p.leftMinor, p.wonFraction = w.modeID, w.mostMinor-s.WonMinor, s.WonFraction
	p.stakeMinor, p.moduleStake = w.stakeMinor, cmp.Or(m.manifest.UnitStake, w.stakeMinor)
	return nil
}

// run plays the step on an instance that the caller owns, and stores the result in
// *out. The result's State and Presentation point into the instance's memory, so they
// are valid only until the instance is used again. run neither resets the instance nor
// sets DrawsDigest.
func (m *Module) run(in *instance, s *Step, p *plan, out *Outcome) error {
	*out = Outcome{}
	block, ok := in.mem.Writable(in.io, uint32(headerSize+len(s.State)))
	if !ok {
		return m.trap(KindTrap, "the I/O block is out of bounds", nil)
	}
	writeInput(block, s, p)
	s.Draws.used = true
	in.draws, in.limit = s.Draws, m.manifest.MaxDraws
	length, err := in.call(in.play, headerSize+len(s.State), m.fuelPerStep)
	in.draws = nil
	out.DrawCount, out.Fuel = len(s.Draws.log), m.fuelUsed(in)
	if err != nil {
		return m.failedStep(s, m.fault(in, err))
	}
	if length < 0 {
		err := m.refusal(length, out.DrawCount)
		if reusable(err) {
			*out = Outcome{}
		}
		return m.failedStep(s, err)
	}
	if block, ok = in.mem.Read(in.io+outputOffset, outputSize); !ok {
		return m.trap(KindBadOutput, "the output lies outside the memory", nil)
	}
	if detail := m.readOutput(in, block, length, p, out); detail != "" {
		*out = Outcome{DrawCount: out.DrawCount, Fuel: out.Fuel}
		return m.failedStep(s, m.trap(KindBadOutput, detail, nil))
	}
	return nil
}

// fuelUsed returns the fuel that the instance's latest step used.
func (m *Module) fuelUsed(in *instance) int64 { return m.fuelPerStep - max(0, int64(in.fuel.Get())) }

// call refuels the instance and calls f with the length of the input.
func (in *instance) call(f api.Function, length int, fuel int64) (int32, error) {
	in.stack[0] = uint64(length)
	in.refuel(fuel)
	err := f.CallWithStack(in.ctx, in.stack[:])
	if err != nil {
		in.level = false
	}
	return int32(uint32(in.stack[0])), err
}

// fault converts the error of a failed call into a *TrapError.
func (m *Module) fault(in *instance, err error) error {
	if fault := in.fault; fault != nil {
		in.fault, fault.Module = nil, m.digest
		return m.explain(in, fault, err)
	}
	return m.explain(in, m.trap(in.spent(), "", err), err)
}

func writeInput(b []byte, s *Step, p *plan) {
	le := binary.LittleEndian
	_ = b[headerSize-1]
	le.PutUint16(b[0:], abiMajor)
	le.PutUint16(b[2:], 0)
	le.PutUint32(b[4:], p.action)
	le.PutUint32(b[8:], p.mode)
	le.PutUint32(b[12:], s.Choice)
	le.PutUint64(b[16:], uint64(p.moduleStake))
	le.PutUint32(b[24:], uint32(len(s.State)))
	le.PutUint32(b[28:], 0)
	copy(b[headerSize:], s.State)
}

// refusal converts a module's error code into an error. If the module has already
// drawn, any error code counts as a module fault (*TrapError). Otherwise a module
// could look at a draw and then cancel an outcome that it dislikes.
func (m *Module) refusal(code int32, draws int) error {
	var err error
	switch code {
	case codeBadInput:
		err = ErrBadInput
	case codeBadState:
		err = ErrBadState
	case codeUnknownAction:
		err = ErrUnknownAction
	default:
		return m.trap(KindInternal, fmt.Sprintf("code %d", code), nil)
	}
	if draws > 0 {
		return m.trap(KindRefusedAfterDraw, fmt.Sprintf("code %d after %d draws", code, draws), nil)
	}
	return fmt.Errorf("the module refused the step: %w", err)
}

// readOutput validates a step's output b and decodes it into *out, whose byte slices
// then point into b. If the output is invalid, it returns a description of the
// problem.
func (m *Module) readOutput(in *instance, b []byte, length int32, p *plan, out *Outcome) (detail string) {
	if length < headerSize || int(length) > len(b) {
		return fmt.Sprintf("length %d", length)
	}
	le := binary.LittleEndian
	if detail := p.scaleWin(int64(le.Uint64(b[0:])), out); detail != "" {
		return detail
	}
	flags, mask := le.Uint32(b[8:]), le.Uint32(b[12:])
	state, presentation := le.Uint32(b[16:]), le.Uint32(b[20:])
	closed := flags&flagClosed != 0
	switch {
	case flags&^flagClosed != 0 || le.Uint64(b[24:]) != 0:
		return "reserved fields are set"
	case int64(state) > int64(m.manifest.MaxState):
		return fmt.Sprintf("state of %d bytes", state)
	case presentation > MaxPresentation:
		return fmt.Sprintf("presentation of %d bytes", presentation)
	case uint32(length) != headerSize+state+presentation:
		return "the length is not the sum of its parts"
	case closed && (state != 0 || mask != 0):
		return "a closed round with state or next actions"
	case !closed && (state == 0 || mask == 0):
		return "an open round without state or next actions"
	}
	out.Closed = closed
	out.Presentation = b[headerSize+state : length]
	if closed {
		return ""
	}
	if mask&^m.manifest.actionMask() != 0 {
		return fmt.Sprintf("next actions %#x", mask)
	}
	if in.offers != mask { // the mask rarely changes, so its names are cached
		in.offers, in.offered = mask, m.manifest.actionNames(mask)
	}
	out.State, out.NextActions = b[headerSize:headerSize+state], in.offered
	return ""
}

func (m *Module) trap(kind TrapKind, detail string, err error) *TrapError {
	return &TrapError{Module: m.digest, Kind: kind, Detail: detail, Err: err}
}
