package gate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

// sample is a recorded step, with everything needed to replay it.
type sample struct {
	step   gamelogic.Step   // without draws
	values []uint32         // drawn values
	log    []gamelogic.Draw // drawn values with their bounds
	out    gamelogic.Outcome
	digest [32]byte // digest of the draws
}

// again returns the step with its original draws, ready to replay.
func (s *sample) again() gamelogic.Step {
	st := s.step
	st.Draws = gamelogic.NewScriptedDraws(s.values)
	return st
}

// difference describes how a replay differs from the sample, or returns "" if they
// match. It compares fuel use only if the instance was reset before the step. Without
// a reset, the module's memory allocator may do a different amount of work.
func (s *sample) difference(out gamelogic.Outcome, err error, restored bool) string {
	switch {
	case err != nil:
		return fmt.Sprintf("it fails with %v", err)
	case out.WinMinor != s.out.WinMinor:
		return fmt.Sprintf("it pays %d instead of %d", out.WinMinor, s.out.WinMinor)
	case out.WinFraction != s.out.WinFraction:
		return "it pays another fraction of a minor unit"
	case out.DrawCount != s.out.DrawCount:
		return fmt.Sprintf("it takes %d draws instead of %d", out.DrawCount, s.out.DrawCount)
	case out.Closed != s.out.Closed || !bytes.Equal(out.State, s.out.State) || fmt.Sprint(out.NextActions) != fmt.Sprint(s.out.NextActions):
		return "the round's state differs"
	case !bytes.Equal(out.Presentation, s.out.Presentation):
		return "the presentation differs"
	case restored && out.Fuel != s.out.Fuel:
		return fmt.Sprintf("it spends %d fuel instead of %d", out.Fuel, s.out.Fuel)
	}
	return ""
}

// where describes the step in enough detail to reproduce it.
func (s *sample) where() string { return describe(s.step, s.values) }

func describe(st gamelogic.Step, values []uint32) string {
	text := fmt.Sprintf("mode %q, action %q", st.Mode, st.Action)
	if st.Choice != 0 {
		text += fmt.Sprintf(", choice %d", st.Choice)
	}
	text += fmt.Sprintf(", stake %d, state %q", st.StakeMinor, fmt.Sprintf("%x", st.State))
	if len(values) > 16 {
		return text + fmt.Sprintf(", draws %v and %d more", values[:16], len(values)-16)
	}
	return text + fmt.Sprintf(", draws %v", values)
}

// random returns a generator for the checker's own random decisions, as opposed to the
// game's draws. It is determined by the seed and the purpose.
func (c *checker) random(purpose uint64) *rand.Rand {
	return rand.New(rand.NewPCG(c.cfg.Seed, purpose)) //nolint:gosec // it picks test inputs and never affects a payout
}

// Purposes for checker.random. A value must never be reused.
const (
	forCorpus = iota + 1
	forShuffle
	forFuzz
	forStakes
	forForesight
	forExact
	_
	forOpeningChoice
	forLargestWin
)

// collect records about the given number of sample steps across all modes. It plays in
// pooled instances, as production does, and picks randomly among the offered actions
// and choices. A step that fails is added to the report.
func (c *checker) collect(ctx context.Context, steps int) ([]*sample, error) {
	random := c.random(forCorpus)
	var list []*sample
	for i, mode := range c.game.Manifest().Modes {
		stream := gamelogic.NewStream(streamSeed(c.cfg.Seed, domainCorpus), c.digest, uint64(i))
		enough := len(list) + steps/len(c.game.Manifest().Modes)
		for len(list) < enough {
			more, err := c.oneRound(ctx, stream, mode, random, enough-len(list))
			list = append(list, more...)
			if err != nil {
				return list, err
			}
			if len(more) == 0 {
				break // oneRound reported a module fault
			}
		}
	}
	return list, nil
}

// oneRound plays one round, up to the given number of steps. If the module faults,
// oneRound reports it and returns no samples.
func (c *checker) oneRound(ctx context.Context, stream *gamelogic.Stream, mode gamelogic.Mode, random *rand.Rand, steps int) ([]*sample, error) {
	var list []*sample
	st := c.opening(mode)
	refused := 0
	for range 100 * steps {
		if len(list) == steps {
			break
		}
		st.Draws = stream.Step()
		out, err := c.game.Play(ctx, st)
		values, log := st.Draws.Values(), slices.Clone(st.Draws.Log())
		st.Draws = nil
		if c.noSuchChoice(st, err) && refused < 100 {
			st.Choice = random.Uint32N(c.choices(st.Action))
			refused++
			continue
		}
		refused = 0
		if err != nil {
			if ctx.Err() != nil {
				return nil, context.Cause(ctx)
			}
			err = withRound(err, list, &sample{step: st, values: values})
			c.add(StageDeterminism, "plays", mode.Name, Fail, nil, "the module fails on a step that normal play reaches: %s: %v", describe(st, values), err)
			return nil, nil
		}
		c.r.Fuel.Max = max(c.r.Fuel.Max, out.Fuel)
		list = append(list, &sample{step: st, values: values, log: log, out: out, digest: out.DrawsDigest})
		if out.Closed {
			break
		}
		st.State, st.WonMinor = out.State, st.WonMinor+out.WinMinor
		st.Action, st.Choice = c.pick(random, out.NextActions)
	}
	return list, nil
}

// failedToPlay reports whether oneRound has reported a fault.
func (c *checker) failedToPlay() bool {
	return slices.ContainsFunc(c.r.Failures(), func(r Result) bool { return r.Name == "plays" })
}

// opening returns the first step of a round of the mode, at the minimum stake.
func (c *checker) opening(mode gamelogic.Mode) gamelogic.Step {
	m := c.game.Manifest()
	return gamelogic.Step{Mode: mode.Name, Action: m.Actions[0].Name, StakeMinor: m.WholeStakeMinor()}
}

// pick returns a random offered action and a random choice within its range.
func (c *checker) pick(random *rand.Rand, offered []string) (string, uint32) {
	name := offered[random.IntN(len(offered))]
	return name, random.Uint32N(c.choices(name))
}

// noSuchChoice reports whether err means that the choice is unavailable in this state.
// A module may reject such a choice, so it is not a fault.
func (c *checker) noSuchChoice(st gamelogic.Step, err error) bool {
	return errors.Is(err, gamelogic.ErrBadInput) && c.choices(st.Action) > 1
}

// interrupted returns the context's error if a step failed because the check was
// canceled. It returns nil if the step succeeded or the module is at fault.
func interrupted(ctx context.Context, err error) error {
	if err == nil || ctx.Err() == nil && !errors.Is(err, gamelogic.ErrClosed) {
		return nil
	}
	return context.Cause(ctx)
}

// choices returns the number of choices of an action, which is at least 1.
func (c *checker) choices(name string) uint32 {
	a, _ := c.game.Manifest().Action(name)
	return max(1, a.Choices)
}
