package experiment

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/chaos/swap"
	"github.com/edgereel/edgereel/games/trials"
)

// swapRounds is how many game rounds per mode the cluster simulates when it checks the
// new game build before release. The number can be small because the game is known to
// pass.
const swapRounds = 100_000

// next returns a Swap that releases a new build of the scenario's game.
func (in *spawned) next() *swap.Swap {
	return &swap.Swap{Studio: in.run.client.Studio(in.run.token), Game: in.run.game(), Reason: "module_swap", Rounds: swapRounds}
}

// pushNext uploads and approves the new game build, so that injectSwap just has to
// activate it.
func (in *spawned) pushNext(ctx context.Context) error {
	in.run.cfg.Progress(fmt.Sprintf("pushing the next build of %s, whose check takes a while", in.run.game()))
	return in.next().Push(ctx)
}

// injectSwap activates the new game build. Open rounds finish on the build that they
// started on. The final verification replays the rounds of the old and the new build.
func injectSwap(in *spawned, ctx context.Context, _ scenario.Injection, _ []string) (effect, error) {
	return effect{}, in.next().Live(ctx)
}

// modulesOf returns the modules that a scenario uses in addition to the reference
// games.
func modulesOf(s *scenario.Scenario) [][]byte {
	var all [][]byte
	for _, step := range s.Method {
		switch step.Fault {
		case "module_trap", "module_runaway":
			all = append(all, trials.Modules()...)
		case "module_swap":
			if module, _, err := swap.Next(s.Load.Game); err == nil {
				all = append(all, module)
			}
		}
	}
	return all
}
