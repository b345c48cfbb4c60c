package chaoscli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/sim/campaign"
)

// smallestFile is the name of the file to which --minimize writes the reduced list of
// faults.
const smallestFile = "smallest-plan.json"

// minimize shrinks a failing simulation by removing the faults that are not needed to
// make it fail. It then prints the command that replays the remaining faults.
func (c *simCommand) minimize(ctx context.Context, std *streams, cfg campaign.Config) error {
	if len(cfg.Pieces) != 1 {
		return usage(fmt.Errorf("--minimize takes one piece, but %s of --stack %s is %d pieces; run them first, then add --minimize to the command printed for a failing piece",
			c.Virtual, c.Stack, len(cfg.Pieces)))
	}
	p := cfg.Pieces[0]
	fmt.Fprintf(std.err, "each subset of the faults is tried %d times\n", c.Tries)
	smallest, err := campaign.Minimize(ctx, cfg, p, c.Tries, func(faults int, breaks bool) {
		said := "holds"
		if breaks {
			said = "breaks"
		}
		fmt.Fprintf(std.err, "%d faults: %s\n", faults, said)
	})
	if errors.Is(err, campaign.ErrHolds) {
		return fmt.Errorf("%w; more tries may find another schedule: --tries %d", err, 4*c.Tries)
	}
	if err != nil {
		return abortIfCanceled(err)
	}
	path := filepath.Join(c.Out, smallestFile)
	if err := smallest.Write(path); err != nil {
		return err
	}
	for _, f := range smallest.Faults {
		fmt.Fprintln(std.err, f)
	}
	fmt.Fprintf(std.out, "edgereel-chaos sim --faults %s\n", path)
	return &failure{experiment.MoneyBroken.ExitCode(), nil}
}
