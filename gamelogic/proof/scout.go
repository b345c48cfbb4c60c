package proof

import (
	"context"
	"math/rand/v2"

	"github.com/edgereel/edgereel/gamelogic"
)

// leavesPerScoutStep keeps scouting cheap, compared with the enumeration that it can prevent.
const leavesPerScoutStep = 1000

// scout is the survey of a walk that starts within a round. It plays random moves from the known
// positions to discover later ones, so that a hopeless enumeration does not start. It leaves the
// module's faults to the enumeration.
func (w *walk) scout(ctx context.Context) error {
	starts := len(w.positions)
	if starts == 0 {
		return nil
	}
	sim, err := w.m.NewSimulator(ctx)
	if err != nil {
		return err
	}
	defer sim.Close()
	x, stream, sample := w.newWalker(sim), gamelogic.NewStream(simulationSeed(0), w.m.Digest(), 0), treeSample{}
	random := rand.New(rand.NewPCG(0, 0)) //nolint:gosec // it never affects a payout
	at := closed
	for range min(surveySteps, w.cfg.MaxLeaves/leavesPerScoutStep) {
		if at == closed {
			at = random.IntN(starts)
		}
		p := w.positions[at]
		if len(p.actions) == 0 || ctx.Err() != nil || w.tooManyMoves() != nil {
			break
		}
		a := p.actions[random.IntN(len(p.actions))]
		st := x.step(a, p.state)
		st.Draws = stream.Step()
		if err := sim.PlayInto(&st, &x.out); refusedChoice(w.m, st, err) {
			continue
		} else if err != nil {
			break
		}
		sample.add(sampledAction{at, a.name, a.choice}, width(st.Draws.Log()))
		if at = closed; !x.out.Closed {
			at = w.positionOf(x.out.State, x.out.NextActions)
		}
	}
	return w.tooLarge(Size{w.size().States, sample.leaves()})
}
