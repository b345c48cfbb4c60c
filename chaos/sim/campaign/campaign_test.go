package campaign_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/chaos/sim/campaign"
	"github.com/edgereel/edgereel/chaos/sim/plan"
	"github.com/edgereel/edgereel/testkit/tier"
)

// serves makes the test's own program the process of a piece.
const serves = "EDGEREEL_TEST_PIECE"

func TestMain(m *testing.M) {
	if os.Getenv(serves) != "" {
		campaign.Serve(os.Stdin, os.Stdout)
	}
	os.Exit(m.Run())
}

func piece(ctx context.Context) *exec.Cmd {
	cmd := exec.CommandContext(ctx, os.Args[0])
	cmd.Env = append(os.Environ(), serves+"=1")
	return cmd
}

func TestCut(t *testing.T) {
	pieces := campaign.Cut(campaign.Whole, 7, 100*time.Minute)
	var whole time.Duration
	seeds := map[uint64]bool{}
	for _, p := range pieces {
		whole += p.Virtual
		seeds[p.Seed] = true
	}
	if whole != 100*time.Minute || len(seeds) != len(pieces) || pieces[0].Seed != 7 {
		t.Errorf("%+v", pieces)
	}
	for i, p := range pieces {
		alone := campaign.Cut(p.Stack, p.Seed, p.Virtual)
		if len(alone) != 1 || alone[0].Again() != p.Again() {
			t.Errorf("piece %d alone is %+v", i, alone)
		}
	}
	if again := campaign.Cut(campaign.Whole, 7, 24*time.Hour); again[1].Seed != pieces[1].Seed {
		t.Error("a piece's seed depends on the length of the campaign")
	}
}

// TestRepeat: the first of many runs has the seed that was asked for, and each can be
// repeated alone.
func TestRepeat(t *testing.T) {
	runs, seeds := campaign.Repeat(200, campaign.Shards, 7, 8*time.Second), map[uint64]bool{}
	for _, p := range runs {
		seeds[p.Seed] = true
		if alone := campaign.Repeat(1, p.Stack, p.Seed, p.Virtual); len(alone) != 1 || alone[0].Again() != p.Again() {
			t.Errorf("%+v alone is %+v", p, alone)
		}
	}
	if len(runs) != 200 || len(seeds) != 200 || runs[0].Seed != 7 {
		t.Errorf("%d runs of %d seeds, the first %+v", len(runs), len(seeds), runs[0])
	}
}

// TestRun_Short: short runs share a process, each has a result of its own, and calls
// overtake each other in all of them.
func TestRun_Short(t *testing.T) {
	started := 0
	total, err := campaign.Run(t.Context(), campaign.Config{
		Pieces:  campaign.Repeat(6, campaign.Shards, 11, 8*time.Second),
		Command: func(ctx context.Context) *exec.Cmd { started++; return piece(ctx) },
	})
	if err != nil {
		t.Fatal(err)
	}
	if started != 1 || len(total.Pieces) != 6 || total.Kinds["overtake"] != 6 || total.CaughtUp == 0 || total.Processor == 0 {
		t.Errorf("%d processes, %+v", started, total)
	}
	for _, r := range total.Pieces {
		if !r.OK() || r.Acknowledged == 0 {
			t.Errorf("%s: %v %s", r.Piece.Again(), r.Violations, r.Error)
		}
	}
}

// TestRun_Pieces: shards pass, a piece that nobody can make is an error of its
// own, and a process that dies is a violation; each leaves the others alone.
func TestRun_Pieces(t *testing.T) {
	tier.CI(t)
	virtual := tier.Small(time.Minute, 4*time.Minute)
	cfg := campaign.Config{Parallel: 2, Command: piece, Pieces: []campaign.Piece{
		{Stack: campaign.Shards, Seed: 9, Virtual: virtual},
		{Stack: "cellar", Seed: 1, Virtual: time.Minute},
	}}
	total, err := campaign.Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	shards, cellar := total.Pieces[0], total.Pieces[1]
	if !shards.OK() || len(shards.Made) == 0 || shards.Acknowledged == 0 || shards.Virtual < virtual || len(shards.Trace) != 64 || shards.Processor == 0 {
		t.Errorf("shards: %+v", shards)
	}
	if !strings.Contains(cellar.Error, `"cellar"`) || len(cellar.Violations) != 0 || total.Errors != 1 {
		t.Errorf("a stack that is not there: %+v", cellar)
	}
	cfg.Pieces, cfg.Command = cfg.Pieces[:1], func(ctx context.Context) *exec.Cmd { return exec.CommandContext(ctx, "false") }
	if total, err = campaign.Run(t.Context(), cfg); err != nil || total.Violations != 1 {
		t.Errorf("a process without a result: %+v, %v", total, err)
	}
}

// TestMinimize plants a cluster-wide loss of what was synced among faults that
// are borne, and must be left with it alone.
func TestMinimize(t *testing.T) {
	tier.CI(t)
	p := campaign.Piece{Stack: campaign.Whole, Seed: 5, Virtual: time.Minute, Faults: []plan.Fault{
		{Kind: sim.Slow, Shard: 1, Pause: 10 * time.Second, Hold: time.Second},
		{Kind: sim.Rewind, Shard: 1, Pause: 5 * time.Second, Hold: 20 * time.Second},
	}}
	cfg := campaign.Config{Command: piece}
	smallest, err := campaign.Minimize(t.Context(), cfg, p, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(smallest.Faults) != 1 || smallest.Faults[0].Kind != sim.Rewind || smallest.Seed != 5 {
		t.Errorf("left with %+v", smallest)
	}
	p.Stack, p.Faults = campaign.Shards, p.Faults[:1]
	if _, err := campaign.Minimize(t.Context(), cfg, p, 1, nil); !errors.Is(err, campaign.ErrHolds) {
		t.Errorf("minimized what holds: %v", err)
	}
}
