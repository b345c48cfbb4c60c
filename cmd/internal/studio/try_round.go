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
	"github.com/edgereel/edgereel/gamelogic/roundscript"
	"github.com/edgereel/edgereel/gamelogic/table"
)

// ErrFlag means that a flag of `studio try` has an invalid value.
var ErrFlag = errors.New("bad flag")

// domainTry is hashed into the seed, so that `studio try` gets different random draws
// than other uses of that seed.
const domainTry = "edgereel/try/1"

// tryGame plays rounds of one loaded game. It is not safe for concurrent use.
type tryGame struct {
	x            *tryRun
	m            gamelogic.Game
	mode         string
	stakeMinor   int64
	log          *drawLog
	latest       roundscript.Round // what the latest round has played so far
	departed     bool              // the round has left the script of --repeat
	foundFailure bool              // the search stopped at a round that fails with the declared moves
}

// drawLog stores the random draws of each step of one round, so that the round can be
// replayed after the module is rebuilt. Reusing the seed is not enough, because the
// draws also depend on the module's digest.
type drawLog struct {
	round uint64
	steps []roundscript.Step
}

// keep stores a round's steps. A build that fails does not replace those of an earlier build.
func (l *drawLog) keep(round uint64, steps []roundscript.Step, err error) {
	if l.round == 0 || err == nil {
		l.round, l.steps = round, steps
	}
}

// played is one step that was played.
type played struct {
	step  int
	st    gamelogic.Step
	out   gamelogic.Outcome
	err   error
	draws []gamelogic.Draw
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
// fails. That step has no action if the round failed before a move was chosen.
func (g *tryGame) round(ctx context.Context, round uint64, decide decider, tell func(played) error) error {
	stream := g.stream(round)
	g.latest = roundscript.Round{Mode: g.mode, StakeMinor: g.stakeMinor}
	var offered []string
	if s := g.x.script; s != nil {
		g.latest.State, g.latest.WonMinor, offered = s.State, s.WonMinor, s.Offered
		g.latest.Offered = offered
	}
	st := gamelogic.Step{Mode: g.mode, StakeMinor: g.stakeMinor, State: g.latest.State, WonMinor: g.latest.WonMinor}
	for step := 1; ; step++ {
		p := played{step: step, st: st}
		if p.st.Action, p.st.Choice, p.err = g.move(ctx, step, st, offered, decide); p.err == nil {
			g.play(ctx, &p, stream, round)
		}
		if err := errors.Join(p.err, tell(p)); err != nil {
			return fmt.Errorf("round %d, step %d: %w", round, step, err)
		}
		if p.out.Closed {
			return nil
		}
		st.AddWin(p.out.WinMinor, p.out.WinFraction)
		st.State, offered = p.out.State, p.out.NextActions
	}
}

var errEndless = fmt.Errorf("the round does not close within %d steps", gamelogic.MaxRoundSteps)

// modulesFault reports whether a round failed because of the module.
func modulesFault(err error) bool {
	return gamelogic.IncidentKind(err) != "" || errors.Is(err, errEndless)
}

// move returns the move of --repeat if it is offered, and otherwise lets decide choose.
func (g *tryGame) move(ctx context.Context, step int, st gamelogic.Step, offered []string, decide decider) (string, uint32, error) {
	switch s := g.x.script; {
	case step > gamelogic.MaxRoundSteps:
		return "", 0, errEndless
	case s != nil && step <= len(s.Steps) && (step == 1 || slices.Contains(offered, s.Steps[step-1].Action)):
		return s.Steps[step-1].Action, s.Steps[step-1].Choice, nil
	case len(st.State) == 0:
		return g.m.Manifest().Actions[0].Name, 0, nil
	}
	return decide(ctx, st, offered)
}

// play plays one step. It uses the draws of --repeat, or those from before the last rebuild,
// wherever they fit, and takes the others from the stream.
func (g *tryGame) play(ctx context.Context, p *played, stream *gamelogic.Stream, round uint64) {
	var recorded []roundscript.Step
	if g.x.script != nil {
		recorded = g.x.script.Steps
	} else if g.log != nil && g.log.round == round {
		recorded = g.log.steps
	}
	fresh := stream.Step()
	p.st.Draws = fresh
	if p.step <= len(recorded) {
		_ = fresh.Claim(g.m.Digest()) // the draws are unused, and were derived for this game
		p.st.Draws = gamelogic.NewScript().StepFunc(recorded[p.step-1].Source(func(bound uint32) uint32 {
			value, _ := fresh.Draw(bound) // the host refuses a bound of 0 earlier
			return value
		}))
	}
	p.out, p.err = g.m.Play(ctx, p.st)
	p.draws = p.st.Draws.Log()
	now := roundscript.Step{Action: p.st.Action, Choice: p.st.Choice, Values: p.st.Draws.Values()}
	g.latest.Steps, g.latest.Offered = append(g.latest.Steps, now), nil
	if g.x.script != nil && !g.departed {
		g.departed = g.reportDeparture(p, now, recorded)
	}
}

// reportDeparture warns and returns true if a step differs from the script of --repeat.
func (g *tryGame) reportDeparture(p *played, now roundscript.Step, recorded []roundscript.Step) bool {
	switch {
	case p.step > len(recorded):
		g.x.p.say("the recorded round ends before step %d, so the rest has new draws", p.step)
	case now.Action != recorded[p.step-1].Action:
		g.x.p.say("the round differs from step %d on, where this build does not offer %s", p.step, recorded[p.step-1].Action)
	case p.err == nil && !slices.Equal(now.Values, recorded[p.step-1].Values):
		g.x.p.say("the round differs from step %d on, where this build makes other draws; the recorded ones are used where they fit", p.step)
	case p.out.Closed && p.step < len(recorded):
		g.x.p.say("the round differs: this build closes it after %d of its %d steps", p.step, len(recorded))
	default:
		return false
	}
	return true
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

// find plays silently and returns the number of the first round that matches --until or fails.
func (g *tryGame) find(ctx context.Context, first, many uint64) (uint64, error) {
	for round := first; round < first+many; round++ {
		last, shown := played{}, false
		err := g.round(ctx, round, g.declared, func(p played) error {
			last = p
			shown = shown || g.x.until.shown(p.out.Presentation)
			return ctx.Err()
		})
		if g.foundFailure = modulesFault(err); g.foundFailure {
			return round, nil
		}
		if err != nil {
			return 0, err
		}
		steps := last.step
		if _, isTable := g.m.(*table.Game); isTable && g.x.until.anyFeature && last.st.Action == table.ActionCollect {
			steps-- // every held win ends with it
		}
		if shown || g.x.until.round(gamelogic.ExactAmount(last.won()), g.stakeMinor, steps) {
			return round, nil
		}
		g.x.p.tell(round-first+1, many)
	}
	g.x.p.end()
	g.x.p.say("none of %d rounds matches %q: raise --rounds or try another --seed", many, g.x.Until)
	return 0, ErrNo
}

// condition is the parsed value of --until. The zero value disables the search.
type condition struct {
	win     bool
	atLeast *big.Rat // minimum win, as a multiple of the stake
	steps   int
	feature string
	// anyFeature means that steps does not count a table's collect.
	anyFeature bool
}

func parseUntil(s string) (c condition, err error) {
	key, value, some := strings.Cut(s, "=")
	switch {
	case s == "":
	case s == "win":
		c.win = true
	case s == "feature":
		c.steps, c.anyFeature = 2, true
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
