package strategy

import (
	"context"
	"errors"

	"github.com/edgereel/edgereel/gamelogic"
)

// manyOdds is where the odds of a step stop being counted.
const manyOdds = 1 << 31

// tries supplies the draws of a step's numbered tries. Those numbered below the odds of the rarest
// sequence of draws have every sequence. A smaller number of tries is an evenly spread sample.
type tries struct {
	rest   uint64 // the try's digits that no draw has read; the try repeats an earlier one unless it ends as 0
	random uint64 // depends on the seed and on the values so far
	odds   uint64 // of the values so far, as one in N
	bounds uint64 // a hash of the bounds so far
}

func (t *tries) draw(bound uint32) uint32 {
	n := uint64(bound)
	value := t.random % n
	if t.rest > 0 {
		value, t.rest = (value+t.rest%n*goldenStride(n))%n, t.rest/n
	}
	t.random, t.odds, t.bounds = word(t.random, value), min(t.odds*n, manyOdds), word(t.bounds, n)
	return uint32(value)
}

// goldenStride returns a stride that visits all values below n, and spreads the first ones evenly.
func goldenStride(n uint64) uint64 {
	for stride := n * 618 / 1000; ; stride++ {
		a, b := n, stride
		for b > 0 {
			a, b = b, a%b
		}
		if a == 1 {
			return stride
		}
	}
}

// effect is what must not depend on the stake, apart from the scale of the win.
type effect struct {
	winMinor int64
	bounds   uint64 // see tries
	offered  uint32 // one bit for each action's ID
	refused  bool   // the choice is not available
}

// trier plays numbered tries. It is not safe for concurrent use.
type trier struct {
	tries
	sim      *gamelogic.Simulator
	manifest *gamelogic.Manifest
	script   *gamelogic.Script
	source   func(bound uint32) uint32
	step     gamelogic.Step
	out      gamelogic.Outcome
}

// newTrier returns a trier whose simulator the caller must close.
func newTrier(ctx context.Context, m *gamelogic.Module) (*trier, error) {
	sim, err := m.NewSimulator(ctx)
	if err != nil {
		return nil, err
	}
	p := &trier{sim: sim, manifest: m.Manifest(), script: gamelogic.NewScript()}
	p.source = p.draw
	return p, nil
}

// play plays a try of a move. The step and its outcome are left in p.
func (p *trier) play(st gamelogic.Step, move Move, seed, try uint64) (effect, error) {
	p.tries = tries{rest: try, random: seed, odds: 1}
	p.step = st
	p.step.Action, p.step.Choice, p.step.Draws = move.Action, move.Choice, p.script.StepFunc(p.source)
	if err := p.sim.PlayInto(&p.step, &p.out); errors.Is(err, gamelogic.ErrBadInput) && choices(p.manifest, move.Action) > 1 {
		return effect{refused: true}, nil
	} else if err != nil {
		return effect{}, err
	}
	e := effect{winMinor: p.out.WinMinor, bounds: p.bounds}
	for _, name := range p.out.NextActions {
		a, _ := p.manifest.Action(name)
		e.offered |= 1 << a.ID
	}
	return e, nil
}
