package cli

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

	"github.com/edgereel/edgereel/chaos/campaign"
	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/plan"
)

type simCommand struct {
	Seed     uint64        `help:"Decides faults, people and the shape of the clusters; 0 draws one." default:"0"`
	Virtual  time.Duration `help:"How much virtual time to simulate." default:"40m"`
	Runs     int           `placeholder:"N" help:"Do that N times, each with a seed of its own." default:"1"`
	Stack    string        `enum:"whole,shards" default:"whole" help:"whole: nodes with all they have; shards: consensus groups alone."`
	Faults   string        `placeholder:"FILE" help:"Make the faults of this plan instead of drawn ones; it also says stack, seed and time."`
	Minimize bool          `help:"Find the fewest faults that still break something, and write them as a plan."`
	Tries    int           `help:"How often --minimize tries each choice of faults." default:"3"`
	Out      string        `placeholder:"DIR" help:"Keep plans and histories here, and what the nodes said where something was broken."`
	Parallel int           `placeholder:"N" help:"Simulations at once; without it one per processor."`
	JSON     bool          `name:"json" help:"Print a line of JSON per piece, and one for all."`

	Piece bool `hidden:"" help:"Be the process of one piece."`
}

// Help is kong's.
func (*simCommand) Help() string {
	return `Runs clusters in virtual time, with people at work and faults drawn from the seed,
and holds what people were told against the ledgers. A long time is cut into
pieces, each with a cluster, a seed and a process of its own; a piece that breaks
something is named with the line that repeats it. The same seed gives the same
faults and people, but not the same schedule: repeat a line a few times. In shards
of less than a minute Raft's calls overtake each other most of the time.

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
		return fmt.Errorf("find this program, which also runs the pieces: %w", err)
	}
	if c.Out != "" {
		if err := os.MkdirAll(c.Out, 0o750); err != nil {
			return fmt.Errorf("make the folder of the results: %w", err)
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
		return ended(err)
	}
	return show.conclude(total)
}

// ended tells the end a person asked for from one that happened.
func ended(err error) error {
	if errors.Is(err, context.Canceled) {
		return &failure{experiment.Aborted.ExitCode(), errors.New("the simulation was ended early")}
	}
	return err
}

// pieces are what the command line asks for.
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
		return nil, fmt.Errorf("--virtual %s: it must be above 0, such as 2h", c.Virtual)
	}
	if c.Seed == 0 {
		c.Seed = 1 + uint64(rand.Uint32()) //nolint:gosec // no secret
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
