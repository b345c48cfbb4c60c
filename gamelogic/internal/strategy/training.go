package strategy

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
)

const (
	// maxExampleBytes limits the examples that a Training keeps for each kind of decision, and
	// exampleBytes is the size of one apart from its presentations, state and gains.
	maxExampleBytes = 3 << 20
	exampleBytes    = 300
	// earlyDecisions is how many decisions of each round become examples. Later ones do so with
	// a falling probability, because each costs the rest of the round for every move.
	earlyDecisions = 8
	// maxKinds is the number of rules that a Strategy can have.
	maxKinds = 64
)

// Training is a number of rounds in which every move is tried at every decision.
type Training struct {
	Batch // without Strategies
	// Current plays the rest of the round after a move that is tried.
	Current Strategy
	// Informed lets the learner see the round's state.
	Informed bool
	// MaxSteps ends the training early.
	MaxSteps uint64
}

// Examples is the outcome of a Training.
type Examples struct {
	Steps  uint64
	rounds uint64
	cut    bool // MaxSteps ended the training
	kinds  map[string]*kind
}

// Coverage describes the examples of one kind of decision.
type Coverage struct {
	// Stakes is the difference between the best and the worst move, per round of the training.
	Stakes float64
	// Effective weights the Examples by that difference. It is far smaller if a few rare
	// situations make up most of it.
	Examples, Effective float64
	// Full is set if a longer training would not have more examples.
	Full bool
}

// Covered returns the coverage of each kind of decision, in no particular order.
func Covered(parts []*Examples) (list []Coverage) {
	type total struct {
		Coverage
		spread moments
	}
	rounds, cut, totals := 0.0, false, map[string]total{}
	for _, part := range parts {
		rounds, cut = rounds+float64(part.rounds), cut || part.cut
		for name, k := range part.kinds {
			t := totals[name]
			t.Examples, t.Full = t.Examples+float64(len(k.examples)), t.Full || k.bytes >= maxExampleBytes
			for _, e := range k.examples {
				t.spread.add(slices.Max(e.gains) - slices.Min(e.gains))
			}
			totals[name] = t
		}
	}
	for _, t := range totals {
		if s := t.spread; s.sum > 0 {
			list = append(list, Coverage{s.sum / rounds, t.Examples, s.sum * s.sum / s.square, t.Full || cut})
		}
	}
	return list
}

// kind holds the examples of the decisions that offer the same actions.
type kind struct {
	offered, numbered []string
	moves             []Move
	examples          []*example
	bytes             int
}

// example is one decision with what each move gained over the declared one, in stakes.
type example struct {
	position
	stakeMinor int64
	gains      []float64 // parallel to kind.moves
	current    float64   // the gain of the move that Training.Current makes
	trial      string    // empty unless the training is informed
	facts      []int32   // see fitter
}

// Play plays the rounds. The result depends only on the module and t.
func (t Training) Play(ctx context.Context, m *gamelogic.Module) (*Examples, error) {
	p, err := newPlayer(ctx, m, t.Batch)
	if err != nil {
		return nil, err
	}
	defer p.sim.Close()
	p.watches = true
	x, random := &Examples{kinds: map[string]*kind{}}, p.random()
	for ; x.rounds < t.Rounds && p.result.Steps < t.MaxSteps; x.rounds++ {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if err := t.round(p, x, random); err != nil {
			return nil, fmt.Errorf("random moves: %w", err)
		}
	}
	x.Steps, x.cut = p.result.Steps, x.rounds < t.Rounds
	return x, nil
}

// round makes random moves half of the time, to reach the decisions that the current strategy avoids.
func (t Training) round(p *player, x *Examples, random *rand.Rand) error {
	at, err := p.play(position{}, Move{Action: p.manifest.Actions[0].Name})
	for decisions := 0; err == nil && at.offered != nil && at.view.steps <= maxLearnedSteps; {
		if !decides(p.manifest, at.offered) {
			at, err = p.play(at, Move{Action: at.offered[0]})
			continue
		}
		at.state = slices.Clone(at.state)
		name := strings.Join(at.offered, ",")
		if x.kinds[name] == nil {
			x.kinds[name] = &kind{offered: at.offered, numbered: Numbered(p.manifest, at.offered), moves: p.moves(at.offered)}
		}
		k := x.kinds[name]
		var move Move
		if move, err = p.decide(&follower{strategy: t.Current, gain: &Gain{}}, at); err != nil {
			return err
		}
		if decisions++; k.bytes < maxExampleBytes && random.IntN(decisions) < earlyDecisions {
			if err := t.addExample(p, k, at, move); err != nil {
				return err
			}
		}
		if random.IntN(2) == 0 {
			move = k.moves[random.IntN(len(k.moves))]
		}
		var next position
		err = p.accepted(at, move, func(move Move) (err error) {
			next, err = p.play(at, move)
			return err
		})
		at = next
	}
	return err
}

func (t Training) addExample(p *player, k *kind, at position, current Move) error {
	declared, err := p.advise(at)
	if err != nil {
		return err
	}
	e := &example{position: at, stakeMinor: t.StakeMinor}
	if e.gains, err = p.tryAll(at, t.Current); err != nil {
		return err
	}
	declaredMinor := e.gains[slices.Index(k.moves, declared)]
	for i := range e.gains {
		e.gains[i] = (e.gains[i] - declaredMinor) / float64(t.StakeMinor)
	}
	if e.current = e.gains[slices.Index(k.moves, current)]; t.Informed {
		e.trial, err = p.trial(at)
	}
	k.examples, k.bytes = append(k.examples, e), k.bytes+exampleBytes+at.view.bytes+len(at.state)+8*len(e.gains)
	return err
}

func (p *player) moves(offered []string) (moves []Move) {
	for _, action := range offered {
		for choice := range choices(p.manifest, action) {
			moves = append(moves, Move{action, choice})
		}
	}
	return moves
}

// tryAll estimates the round's win after each move. It shares no fans, because a strategy that
// is valued on the samples by which it chose would seem to foresee the draws.
func (p *player) tryAll(at position, rest Strategy) (winsMinor []float64, err error) {
	defer func(fans map[fanKey]*fan, watches bool) { p.fans, p.watches = fans, watches }(p.fans, p.watches)
	p.fans, p.watches = nil, rest.Learned()
	for _, move := range p.moves(at.offered) {
		wonMinor, err := p.finish(follower{strategy: rest, gain: &Gain{}, next: &move}, at)
		if err != nil {
			return nil, err
		}
		winsMinor = append(winsMinor, wonMinor)
	}
	return winsMinor, nil
}

const trialFact = "the best move in a trial from the state"

// trial names the move that wins most in one try. As a fact, it reveals an edge that depends on
// the state in a way that no tree of single bytes could learn.
func (p *player) trial(at position) (string, error) {
	winsMinor, err := p.tryAll(at, nil)
	if err != nil {
		return "", err
	}
	return p.moves(at.offered)[slices.Index(winsMinor, slices.Max(winsMinor))].describe(Numbered(p.manifest, at.offered)), nil
}
