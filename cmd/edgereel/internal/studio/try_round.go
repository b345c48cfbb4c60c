package studio

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
)

// ErrFlag means that a flag of `studio try` has an invalid value.
var ErrFlag = errors.New("bad flag")

// domainTry is hashed into the seed, so that `studio try` gets different random draws
// than other uses of that seed.
const domainTry = "edgereel/try/1"

// tryGame plays rounds of one loaded game. It is not safe for concurrent use.
type tryGame struct {
	x          *tryRun
	m          gamelogic.Game
	mode       string
	stakeMinor int64
	log        *drawLog
}

// drawLog stores the random draws of each step of one round, so that the round can be
// replayed after the module is rebuilt. Reusing the seed is not enough, because the
// draws also depend on the module's digest.
type drawLog struct {
	round uint64
	steps [][]uint32
}

// played is one step that was played.
type played struct {
	step int
	st   gamelogic.Step
	out  gamelogic.Outcome
	err  error
}

// won returns the round's win, including this step.
func (p *played) won() (minor, fraction int64) {
	next := p.st
	next.AddWin(p.out.WinMinor, p.out.WinFraction)
	return next.WonMinor, next.WonFraction
}

// stream returns a round's draws, which depend only on the module, the seed and the
// round number.
func (g *tryGame) stream(round uint64) *gamelogic.Stream {
	seed := sha256.Sum256(fmt.Appendf(nil, "%s %d", domainTry, g.x.Seed))
	return gamelogic.NewStream(seed, g.m.Digest(), round)
}

// round plays a game round and passes each step to the callback, including a step that
// fails.
func (g *tryGame) round(ctx context.Context, round uint64, decide decider, tell func(played) error) error {
	stream := g.stream(round)
	st := gamelogic.Step{Mode: g.mode, Action: g.m.Manifest().Actions[0].Name, StakeMinor: g.stakeMinor}
	for step := 1; ; step++ {
		out, err := g.step(ctx, &st, stream, round, step)
		if err := errors.Join(err, tell(played{step, st, out, err})); err != nil {
			return fmt.Errorf("round %d, step %d: %w", round, step, err)
		}
		if out.Closed {
			return nil
		}
		if step == gamelogic.MaxRoundSteps {
			return fmt.Errorf("round %d does not close within %d steps", round, step)
		}
		st.AddWin(out.WinMinor, out.WinFraction)
		st.State = out.State
		if st.Action, st.Choice, err = decide(ctx, st, out.NextActions); err != nil {
			return fmt.Errorf("round %d, after step %d: %w", round, step, err)
		}
	}
}

// step plays one game step. It reuses the draws recorded before the last rebuild if
// the module still accepts all of them. Otherwise it takes new draws from the stream.
func (g *tryGame) step(ctx context.Context, st *gamelogic.Step, stream *gamelogic.Stream, round uint64, step int) (gamelogic.Outcome, error) {
	if g.log != nil && g.log.round == round && step <= len(g.log.steps) {
		values := g.log.steps[step-1]
		st.Draws = gamelogic.NewScriptedDraws(values)
		out, err := g.m.Play(ctx, *st)
		if len(st.Draws.Log()) == len(values) && err == nil {
			stream.Step() // advance the stream anyway, so that replaying does not shift later steps' draws
			return out, nil
		}
		g.log.steps = g.log.steps[:step-1] // the rebuilt module draws differently from here on
	}
	st.Draws = stream.Step()
	out, err := g.m.Play(ctx, *st)
	if g.log != nil && err == nil && step == len(g.log.steps)+1 && (g.log.round == round || step == 1) {
		g.log.round = round
		var values []uint32
		for _, d := range st.Draws.Log() {
			values = append(values, d.Value)
		}
		g.log.steps = append(g.log.steps, values)
	}
	return out, err
}

// decider picks the next action and choice in an open round.
type decider func(ctx context.Context, st gamelogic.Step, offered []string) (action string, choice uint32, err error)

// declared picks the player's next action without prompting. It uses --choice if that
// names an offered action, and the module's declared strategy otherwise.
func (g *tryGame) declared(ctx context.Context, st gamelogic.Step, offered []string) (string, uint32, error) {
	for _, name := range offered {
		if choice, ok := g.x.choices[name]; ok {
			return name, choice, nil
		}
	}
	if m, ok := g.m.(*gamelogic.Module); ok {
		return m.Advise(ctx, st, offered)
	}
	return offered[0], 0, nil // table games offer no choices
}

// find plays silently and returns the number of the first round that matches --until.
func (g *tryGame) find(ctx context.Context, first, many uint64) (uint64, error) {
	for round := first; round < first+many; round++ {
		last, shown := played{}, false
		err := g.quiet().round(ctx, round, g.declared, func(p played) error {
			last = p
			shown = shown || g.x.until.shown(p.out.Presentation)
			return ctx.Err()
		})
		if err != nil {
			return 0, err
		}
		if shown || g.x.until.round(gamelogic.ExactAmount(last.won()), g.stakeMinor, last.step) {
			return round, nil
		}
		g.x.p.tell(round-first+1, many)
	}
	g.x.p.end()
	g.x.p.say("none of %d rounds matches %q: raise --rounds or try another --seed", many, g.x.Until)
	return 0, ErrNo
}

// quiet returns a copy of g that does not log draws.
func (g *tryGame) quiet() *tryGame {
	q := *g
	q.log = nil
	return &q
}

// condition is the parsed value of --until. The zero value disables the search.
type condition struct {
	win     bool
	atLeast *big.Rat // minimum win, as a multiple of the stake
	steps   int
	feature string
}

func parseUntil(s string) (c condition, err error) {
	key, value, some := strings.Cut(s, "=")
	switch {
	case s == "":
	case s == "win":
		c.win = true
	case s == "feature":
		c.steps = 2
	case some && key == "x":
		var ok bool
		if c.atLeast, ok = new(big.Rat).SetString(value); !ok || len(value) > 20 || c.atLeast.Sign() <= 0 {
			return c, fmt.Errorf("%w: --until x=N needs a number above 0, not %q", ErrFlag, value)
		}
	case some && key == "step":
		if c.steps, err = strconv.Atoi(value); err != nil || c.steps < 1 {
			return c, fmt.Errorf("%w: --until step=K needs a whole number above 0, not %q", ErrFlag, value)
		}
	case some:
		return c, fmt.Errorf("%w: --until accepts win, x=N, step=K and names of features, not %q", ErrFlag, s)
	default:
		c.feature = featureName(s)
	}
	return c, nil
}

func (c condition) search() bool { return c.win || c.atLeast != nil || c.steps > 0 || c.feature != "" }

func (c condition) round(won *big.Rat, stakeMinor int64, steps int) bool {
	switch {
	case c.win:
		return won.Sign() > 0
	case c.atLeast != nil:
		return new(big.Rat).Quo(won, big.NewRat(stakeMinor, 1)).Cmp(c.atLeast) >= 0
	case c.steps > 0:
		return steps >= c.steps
	}
	return false
}

// shown reports whether a step's presentation mentions the feature that --until is
// searching for.
func (c condition) shown(presentation []byte) bool {
	if c.feature == "" {
		return false
	}
	fields, ok := fieldsOf(presentation)
	if !ok {
		return strings.Contains(featureName(string(presentation)), c.feature)
	}
	return slices.ContainsFunc(fields, func(f field) bool {
		if f.name == "feature" && slices.Contains(strings.Split(featureName(f.text()), " "), c.feature) {
			return true
		}
		return strings.HasPrefix(featureName(f.name), c.feature) && !f.nothing()
	})
}

func featureName(s string) string { return strings.ReplaceAll(strings.ToLower(s), "_", "-") }
