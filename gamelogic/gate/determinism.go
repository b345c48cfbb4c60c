package gate

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic"
)

const (
	domainCorpus = "edgereel/gate-corpus/1"
	domainFuzz   = "edgereel/gate-fuzz/1"
)

// streamSeed derives the seed of a draw stream. Different domain strings give
// independent streams.
func streamSeed(seed uint64, domain string) [32]byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(len(domain)))
	b = append(b, domain...)
	return sha256.Sum256(binary.BigEndian.AppendUint64(b, seed))
}

// effort is the number of steps that each check plays. Modules that include a language
// runtime get fewer, because they are slow to instantiate and to interpret.
type effort struct{ corpus, fresh, interpreted, fuzzed int }

func (c *checker) effort() effort {
	if !c.brief {
		return effort{corpus: 4000, fresh: 1000, interpreted: 1000, fuzzed: 20_000}
	}
	return effort{corpus: 1000, fresh: 100, interpreted: 60, fuzzed: 2000}
}

// determinism replays the same steps in different instances, to check that
// an outcome depends only on the step's input.
func (c *checker) determinism(ctx context.Context) error {
	e := c.effort()
	var err error
	if c.corpus, err = c.collect(ctx, e.corpus); err != nil {
		return err
	}
	if len(c.corpus) == 0 {
		c.skip(StageDeterminism, "fresh", "no step could be played")
		return nil
	}
	total := uint64(2*len(c.corpus) + e.fresh)
	ways := []func(context.Context, effort, uint64, uint64) (uint64, error){c.fresh, c.shuffled}
	if c.m == nil {
		total, ways = uint64(e.fresh), ways[:1]
		c.skip(StageDeterminism, checkInterpreter, "a table has no code")
		c.skip(StageDeterminism, "shuffled", "a table cannot have hidden state")
	} else if err := c.recording(ctx, c.recordCorpus); err != nil {
		return err
	}
	for _, part := range ways {
		if c.done, err = part(ctx, e, c.done, total); err != nil {
			return err
		}
	}
	c.progress(StageDeterminism, total, total)
	return nil
}

// fresh replays sample steps, each in a new instance.
func (c *checker) fresh(ctx context.Context, e effort, done, total uint64) (uint64, error) {
	n := 0
	for i := 0; i < len(c.corpus) && n < e.fresh; i += max(1, len(c.corpus)/e.fresh) {
		s := c.corpus[i]
		out, err := c.game.Replay(ctx, s.again())
		if err := interrupted(ctx, err); err != nil {
			return done, err
		}
		n++
		done++
		if d := s.difference(out, err, true); d != "" {
			c.add(StageDeterminism, "fresh", s.step.Mode, Fail, nil, "hidden state: a step has a different outcome in a fresh instance: %s (%s)", d, s.where())
			return done, nil
		}
		c.progress(StageDeterminism, done, total)
	}
	c.add(StageDeterminism, "fresh", "", Pass, nil, "%d steps come out the same in fresh instances as in pooled ones", n)
	return done, nil
}

// shuffled replays the samples in random order in one instance whose memory is never
// reset. This exposes state that leaks between steps.
func (c *checker) shuffled(ctx context.Context, _ effort, done, total uint64) (uint64, error) {
	sim, err := c.m.NewUnrestored(ctx)
	if err != nil {
		return done, err
	}
	defer sim.Close()
	random := c.random(forShuffle)
	for pass := range 2 {
		for _, i := range random.Perm(len(c.corpus)) {
			s := c.corpus[i]
			out, err := sim.Play(s.again())
			if ctx.Err() != nil {
				return done, context.Cause(ctx)
			}
			done++
			if d := s.difference(out, err, false); d != "" {
				c.add(StageDeterminism, "shuffled", s.step.Mode, Fail, nil,
					"hidden state: the outcome of a step depends on which steps ran before it: %s (%s, in pass %d)", d, s.where(), pass+1)
				return done, nil
			}
		}
		c.progress(StageDeterminism, done, total)
	}
	c.add(StageDeterminism, "shuffled", "", Pass, nil, "%d steps come out the same in two other orders, in an instance that is not restored", len(c.corpus))
	return done, nil
}

// adviceSteps is the number of open rounds in which the strategy is checked.
const adviceSteps = 500

// advice checks the module's declared player strategy in open rounds. It calls the
// strategy in pooled instances and in an instance whose memory is never reset. The
// strategy must depend only on the state, return a playable action, and use no
// information that is hidden from the player.
func (c *checker) advice(ctx context.Context) error {
	if c.m == nil || !c.m.Advises() {
		return nil
	}
	sim, err := c.m.NewUnrestored(ctx)
	if err != nil {
		return err
	}
	defer sim.Close()
	n, random := 0, c.random(forForesight)
	decisions := map[string]int{} // by mode
	opened := 0                   // corpus index of the current round's first step
	for i, s := range c.corpus {
		if len(s.step.State) == 0 {
			opened = i
		}
		foresee := c.decides(s.out.NextActions) && decisions[s.step.Mode] < foreseenSteps
		if s.out.Closed || n >= adviceSteps && !foresee {
			continue
		}
		st := gamelogic.Step{Mode: s.step.Mode, StakeMinor: s.step.StakeMinor, State: s.out.State, WonMinor: s.step.WonMinor + s.out.WinMinor}
		action, choice, err := c.m.Advise(ctx, st, s.out.NextActions)
		if err := interrupted(ctx, err); err != nil {
			return err
		}
		if err != nil {
			c.add(StageDeterminism, "advice", st.Mode, Fail, nil, "the declared strategy returns no valid action in state %q: %v", fmt.Sprintf("%x", st.State), err)
			return nil
		}
		again, other, err := sim.Advise(st, s.out.NextActions)
		if err != nil || again != action || other != choice {
			c.add(StageDeterminism, "advice", st.Mode, Fail, nil, "hidden state: the declared strategy in state %q is %q, choice %d, but after other calls it is %q, choice %d (%v)",
				fmt.Sprintf("%x", st.State), action, choice, again, other, err)
			return nil
		}
		if n++; !foresee {
			continue
		}
		decisions[st.Mode]++
		problem, err := c.foresight(ctx, random, c.corpus[opened:i+1], action, choice)
		if err != nil {
			return err
		}
		if problem != "" {
			c.add(StageDeterminism, "advice", st.Mode, Fail, nil, "the declared strategy of mode %q uses information that is hidden from the player: %s", st.Mode, problem)
			return nil
		}
	}
	c.add(StageDeterminism, "advice", "", Pass, nil, "the declared strategy made the same choice on both calls in %d open rounds", n)
	return nil
}
