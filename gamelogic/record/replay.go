package record

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/meter"
)

// Replayed is the result of replaying one step.
type Replayed struct {
	Action string
	Draws  []gamelogic.Draw
	gamelogic.Outcome
	Incident gamelogic.TrapKind // empty if the step succeeded
}

// domainState is the domain prefix of a state hash. It must match the prefix that the
// wallet's journal uses.
const domainState = 0x06

// Replay replays the round and compares it with the record bit for bit. On error it
// still returns the steps replayed so far, including the step that differs.
func Replay(ctx context.Context, g gamelogic.Game, r *Round) ([]Replayed, error) {
	if err := CheckAlgorithm(r.Algorithm); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRecord, err)
	}
	list, err := r.replay(ctx, g)
	m, metered := g.(*gamelogic.Module)
	if other := (*MismatchError)(nil); !metered || !errors.As(err, &other) {
		return list, err
	}
	// The round may have been played with an older version of the fuel meter. The
	// record does not say which, so try each older version.
	for version := uint16(meter.Oldest); m.Meters(version); version++ {
		earlier, refused := m.Under(ctx, version)
		if refused != nil || earlier == m {
			break
		}
		if again, differs := r.replay(ctx, earlier); differs == nil {
			return again, nil
		}
	}
	return list, err
}

func (r *Round) replay(ctx context.Context, g gamelogic.Game) ([]Replayed, error) {
	seed, err := r.open(g)
	if err != nil {
		return nil, err
	}
	if err := r.complete(); err != nil {
		return nil, err
	}
	var list []Replayed
	at := gamelogic.Step{Mode: r.Mode, StakeMinor: r.StakeMinor}
	for i := range r.Steps {
		again, err := r.step(ctx, g, seed, i, at)
		if again != nil {
			list = append(list, *again)
		}
		if err != nil {
			return list, err
		}
		at.State = again.State
		at.AddWin(again.WinMinor, again.WinFraction)
	}
	if at.WonMinor != r.WinMinor {
		return list, &MismatchError{len(r.Steps), "the win of the round", fmt.Sprint(r.WinMinor), fmt.Sprint(at.WonMinor)}
	}
	if at.WonFraction != r.WinFraction {
		return list, &MismatchError{len(r.Steps), "the fraction of the round's win", fmt.Sprint(r.WinFraction), fmt.Sprint(at.WonFraction)}
	}
	return list, nil
}

// CheckAlgorithm returns ErrTooOld if a draw algorithm is newer than this build.
func CheckAlgorithm(algorithm uint32) error {
	if algorithm > uint32(gamelogic.AlgorithmSeedsAndStep) {
		return fmt.Errorf("the draws have the unknown algorithm %d: %w", algorithm, ErrTooOld)
	}
	return nil
}

// open checks the seed against its commitment and the game against the record.
func (r *Round) open(g gamelogic.Game) (seed [32]byte, err error) {
	if r.Seed == "" {
		return seed, ErrSealed
	}
	if seed, err = digest("seed", r.Seed); err != nil {
		return seed, err
	}
	commitment, err := digest("commitment", r.Commitment)
	if err != nil {
		return seed, err
	}
	if got := gamelogic.Commitment(seed); got != commitment {
		return seed, fmt.Errorf("%w: it commits to %x, but the record has %s", ErrSeed, got, r.Commitment)
	}
	module, err := digest("module_digest", r.ModuleDigest)
	if err != nil {
		return seed, err
	}
	if got := g.Digest(); got != module {
		return seed, fmt.Errorf("%w: the round was played by %s, this is %x", ErrModule, r.ModuleDigest, got)
	}
	if r.Algorithm == 0 {
		return seed, fmt.Errorf("%w: unknown algorithm %d", ErrRecord, r.Algorithm)
	}
	if want := gamelogic.AlgorithmOf(seed); r.Algorithm != uint32(want) {
		return seed, fmt.Errorf("%w: it commits to draw algorithm %d, but the session used %d", ErrSeed, want, r.Algorithm)
	}
	return seed, nil
}

// complete checks the step numbers and state hashes for missing steps.
func (r *Round) complete() error {
	if len(r.Steps) == 0 {
		return fmt.Errorf("%w: the record has no steps", ErrMissing)
	}
	state := ""
	for i, s := range r.Steps {
		raw, err := hex.DecodeString(state)
		if err != nil {
			return fmt.Errorf("%w: the state of step %d is not hexadecimal", ErrRecord, i)
		}
		if i > 0 && s.Step != r.Steps[i-1].Step+1 {
			return fmt.Errorf("%w: step %d of the session, nonce %d, is followed by step %d, nonce %d", ErrMissing, r.Steps[i-1].Step, r.Steps[i-1].Nonce, s.Step, s.Nonce)
		}
		if s.Nonce != s.Step {
			return &MismatchError{i + 1, "the nonce", fmt.Sprint(s.Nonce), fmt.Sprint(s.Step)}
		}
		if want := stateHash(raw); s.StateHash != want {
			if i == 0 {
				return fmt.Errorf("%w: the record begins with step %d of the session, which continues from the state of an earlier step", ErrMissing, s.Step)
			}
			return &MismatchError{i, "the state", state + " with the hash " + want, "one with the hash " + s.StateHash + ", which step " + fmt.Sprint(i+1) + " was evaluated on"}
		}
		last := i == len(r.Steps)-1
		if s.Closed && !last {
			return &MismatchError{i + 1, "the round", "closed", "still open"}
		}
		if last && s.Incident == "" && s.Closed != r.Closed {
			return fmt.Errorf("%w: the round is recorded as closed %t, its last step as closed %t", ErrMissing, r.Closed, s.Closed)
		}
		state = s.State
	}
	return nil
}

// stateHash returns SHA-256(domainState || state) in hexadecimal, or all zeros if the
// round state is empty.
func stateHash(state []byte) string {
	if len(state) == 0 {
		return hex.EncodeToString(make([]byte, 32))
	}
	d := sha256.Sum256(append([]byte{domainState}, state...))
	return hex.EncodeToString(d[:])
}

// step plays one step again in a fresh instance.
func (r *Round) step(ctx context.Context, g gamelogic.Game, seed [32]byte, i int, at gamelogic.Step) (*Replayed, error) {
	s := &r.Steps[i]
	actions := g.Manifest().Actions
	for k, a := range actions {
		// In the first step, action 0 stands for the manifest's first action.
		if a.ID == s.Action || k == 0 && s.Action == 0 && i == 0 {
			at.Action = a.Name
			break
		}
	}
	if at.Action == "" {
		return nil, fmt.Errorf("%w: step %d takes action %d, which the manifest does not have", ErrRecord, i+1, s.Action)
	}
	draws, err := gamelogic.NewDraws(seed, gamelogic.DrawContext{
		Algorithm: gamelogic.Algorithm(r.Algorithm), ClientSeed: []byte(r.ClientSeed), Module: g.Digest(), RoundID: r.RoundID, StepNonce: s.Nonce,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: step %d: %w", ErrRecord, i+1, err)
	}
	if s.Person != "" && i > 0 {
		if detail := gamelogic.Follows(ctx, g, at, r.Steps[i-1].NextActions, s.Action, s.Choice); detail != "" {
			return nil, &MismatchError{i + 1, "the choice", "that of the declared strategy", "a different choice: " + detail}
		}
	}
	at.Choice, at.Draws = s.Choice, draws
	out, err := g.Replay(ctx, at)
	again := &Replayed{Action: at.Action, Draws: draws.Log(), Outcome: out}
	var trap *gamelogic.TrapError
	switch {
	case err == nil:
	case errors.As(err, &trap):
		again.Incident = trap.Kind
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case s.Incident != "" && gamelogic.IncidentKind(err) != "":
		again.Incident = gamelogic.IncidentKind(err)
	default:
		return again, &MismatchError{i + 1, "the step", "decided", "refused: " + err.Error()}
	}
	return again, s.compare(i+1, again, g.Manifest())
}

// compare returns the first difference between the recorded and the replayed step.
func (s *Step) compare(step int, again *Replayed, m *gamelogic.Manifest) error {
	mask := uint32(0)
	for _, name := range again.NextActions {
		if a, ok := m.Action(name); ok {
			mask |= 1 << a.ID
		}
	}
	for _, x := range []struct{ field, recorded, recomputed string }{
		{"the incident", none(s.Incident), none(string(again.Incident))},
		{"the number of draws", fmt.Sprint(s.Draws), fmt.Sprint(len(again.Draws))},
		{"the digest of the draws", s.DrawsDigest, hex.EncodeToString(again.DrawsDigest[:])},
		{"the win", fmt.Sprint(s.WinMinor), fmt.Sprint(again.WinMinor)},
		{"the fraction of the win", fmt.Sprint(s.WinFraction), fmt.Sprint(again.WinFraction)},
		{"closed", fmt.Sprint(s.Closed), fmt.Sprint(again.Closed)},
		{"the mask of next actions", fmt.Sprintf("%#x", s.NextActions), fmt.Sprintf("%#x", mask)},
		{"the state", none(s.State), none(hex.EncodeToString(again.State))},
	} {
		if x.recorded != x.recomputed {
			return &MismatchError{step, x.field, x.recorded, x.recomputed}
		}
	}
	if !bytes.Equal(s.Presentation, again.Presentation) {
		a, b := sha256.Sum256(s.Presentation), sha256.Sum256(again.Presentation)
		return &MismatchError{
			step, "the presentation", fmt.Sprintf("%d bytes with SHA-256 %x", len(s.Presentation), a), fmt.Sprintf("%d bytes with SHA-256 %x", len(again.Presentation), b),
		}
	}
	return nil
}

func none(s string) string {
	if s == "" {
		return "none"
	}
	return s
}
