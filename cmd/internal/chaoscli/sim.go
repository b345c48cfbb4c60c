package chaoscli

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/sim/campaign"
	"github.com/edgereel/edgereel/chaos/sim/plan"
)

type simCommand struct {
	Seed     uint64        `help:"Seed for the faults, the workload and the cluster layouts; 0 picks a random seed." default:"0"`
	Virtual  time.Duration `help:"How much virtual time to simulate." default:"40m"`
	Runs     int           `placeholder:"N" help:"Repeat the simulation N times, with a different seed each time." default:"1"`
	Stack    string        `enum:"whole,shards" default:"whole" help:"whole: complete nodes; shards: only the Raft groups and their ledgers."`
	Faults   string        `placeholder:"FILE" help:"Inject the faults of this plan file. The plan also sets the stack, seed and duration."`
	Minimize bool          `help:"Reduce a failing run to the fewest faults that still fail, and write them as a plan."`
	Tries    int           `help:"How many times --minimize runs each subset of the faults." default:"3"`
	Out      string        `placeholder:"DIR" help:"Directory for plans and histories, and for the node logs of failed runs."`
	Parallel int           `placeholder:"N" help:"Number of concurrent simulations. Defaults to the number of CPUs."`
	JSON     bool          `name:"json" help:"Print one line of JSON per piece, then one with the totals."`

	Piece bool `hidden:"" help:"Run as a simulation subprocess."`
}

// Help implements kong.HelpProvider.
func (*simCommand) Help() string {
	return `Runs clusters in virtual time, with a workload and faults drawn from the seed, and checks
the clients' history against the ledgers. A long simulation is split into pieces, each
with its own cluster, seed and process. For a piece that fails, the command that
repeats it is printed. A seed fixes the faults and the workload but not the goroutine
schedule, so a failure may take several attempts to reproduce. With --stack shards and
less than a minute of virtual time, Raft RPCs are reordered for most of the run.

Examples:

    edgereel-chaos sim --virtual 2h
    edgereel-chaos sim --stack shards --seed 7 --virtual 24h --json
    edgereel-chaos sim --stack shards --runs 10000 --virtual 10s
    edgereel-chaos sim --seed 7 --virtual 40m --minimize --out smaller
    edgereel-chaos sim --faults smaller/smallest-plan.json`
}

func (c *simCommand) Run(ctx context.Context, std *streams) error {
	if c.Piece {
		campaign.Serve(os.Stdin, std.out)
	}
	pieces, err := c.pieces()
	if err != nil {
		return usage(err)
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("locate this executable to start subprocesses: %w", err)
	}
	if c.Out != "" {
		if err := os.MkdirAll(c.Out, 0o750); err != nil {
			return fmt.Errorf("create the results directory: %w", err)
		}
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	cfg := campaign.Config{
		Seed: c.Seed, Pieces: pieces, Parallel: c.Parallel,
		Command: func(ctx context.Context) *exec.Cmd { return exec.CommandContext(ctx, self, "sim", "--piece") },
	}
	if cfg.Parallel <= 0 {
		cfg.Parallel = runtime.NumCPU()
	}
	if c.Minimize {
		return c.minimize(ctx, std, cfg)
	}
	show := &simProgress{std: std, pieces: len(pieces), asJSON: c.JSON}
	cfg.Done = show.done
	total, err := campaign.Run(ctx, cfg)
	if err != nil {
		return abortIfCanceled(err)
	}
	return show.conclude(total)
}

// abortIfCanceled maps an interruption by the user to the exit code for an aborted
// run. It returns other errors unchanged.
func abortIfCanceled(err error) error {
	if errors.Is(err, context.Canceled) {
		return &failure{experiment.Aborted.ExitCode(), errors.New("the simulation was interrupted")}
	}
	return err
}

// pieces validates the flags and returns the simulations to run.
func (c *simCommand) pieces() ([]campaign.Piece, error) {
	if c.Faults != "" {
		file, err := plan.Read(c.Faults)
		if err != nil {
			return nil, err
		}
		c.Seed, c.Stack, c.Virtual = file.Seed, file.Stack, file.Duration()
		piece := campaign.Piece{Stack: file.Stack, Seed: file.Seed, Virtual: file.Duration(), Faults: file.Faults, Plan: c.Faults, Dir: c.Out}
		if err := piece.Check(); err != nil {
			return nil, fmt.Errorf("%s: %w", c.Faults, err)
		}
		return []campaign.Piece{piece}, nil
	}
	if c.Virtual <= 0 {
		return nil, fmt.Errorf("--virtual %s must be positive, such as 2h", c.Virtual)
	}
	if c.Seed == 0 {
		c.Seed = 1 + uint64(rand.Uint32()) //nolint:gosec // not security-sensitive
	}
	if c.Runs < 1 {
		return nil, fmt.Errorf("--runs %d: it must be 1 or more", c.Runs)
	}
	pieces := campaign.Repeat(c.Runs, c.Stack, c.Seed, c.Virtual)
	for i := range pieces {
		pieces[i].Dir = c.Out
	}
	return pieces, nil
}
