// Package simulated plays whole rounds on a game's simulator.
package simulated

import (
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic"
)

// Round plays a round on a simulator of m with the game's declared strategy. It returns the win,
// without any fraction of a minor unit, and the number of steps.
func Round(m *gamelogic.Module, sim *gamelogic.Simulator, draws *gamelogic.Stream, mode string, stakeMinor int64) (winMinor int64, steps int, err error) {
	st := gamelogic.Step{Mode: mode, Action: m.Manifest().Actions[0].Name, StakeMinor: stakeMinor}
	var out gamelogic.Outcome
	for steps = 1; steps <= gamelogic.MaxRoundSteps; steps++ {
		st.Draws = draws.Step()
		if err := sim.PlayInto(&st, &out); err != nil {
			return 0, steps, fmt.Errorf("simulate step %d: %w", steps, err)
		}
		st.AddWin(out.WinMinor, out.WinFraction)
		if out.Closed {
			return st.WonMinor, steps, nil
		}
		st.State = out.State
		if st.Action, st.Choice, err = sim.Advise(st, out.NextActions); err != nil {
			return 0, steps, fmt.Errorf("ask for the strategy after step %d: %w", steps, err)
		}
	}
	return 0, steps, errors.New("the round does not close")
}
