package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// commandRounds is the subcommand that compares Edgereel with slotopol by playing
// complete game rounds over the network.
const commandRounds = "rounds"

// roundsOptions holds the flags of the rounds command. options.clients is the number
// of players.
type roundsOptions struct {
	options
	edgereel, slotopol string
}

func parseRounds(args []string, errs io.Writer) (*roundsOptions, error) {
	o := &roundsOptions{options: options{reportEvery: errs}}
	flags := flag.NewFlagSet("bench "+commandRounds, flag.ContinueOnError)
	flags.SetOutput(errs)
	flags.StringVar(&o.edgereel, "edgereel", "", "path of the Edgereel binary")
	flags.StringVar(&o.slotopol, "slotopol", "", "path of the github.com/slotopol/server binary, next to its appdata directory; see README.md")
	flags.IntVar(&o.clients, "players", 256, "number of concurrent players, each playing one round at a time")
	flags.IntVar(&o.rounds, "rounds", 3, "rounds of the comparison; each side has one turn in each")
	flags.Float64Var(&o.seconds, "seconds", 5, "how long a turn is measured")
	flags.StringVar(&o.data, "data", "", "directory for temporary files, which must be on a real disk (default: the system's temporary directory)")
	flags.BoolVar(&o.asJSON, "json", false, "print JSON")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	switch {
	case flags.NArg() > 0:
		return nil, fmt.Errorf("%q is not a flag; see --help", flags.Arg(0))
	case o.clients < 1 || o.clients > 10_000 || o.rounds < 1 || o.rounds > 1000 || o.seconds <= 0 || o.seconds > 60:
		return nil, errors.New("--players, --rounds and --seconds must be positive; at most 10000, 1000 and 60")
	}
	var err error
	if o.edgereel, err = programAt("edgereel", o.edgereel); err != nil {
		return nil, err
	}
	o.slotopol, err = programAt("slotopol", o.slotopol)
	return o, err
}

// programAt returns the absolute path of a binary. A relative path would break if the
// binary is started in another working directory.
func programAt(name, path string) (string, error) {
	found, err := exec.LookPath(path)
	if err != nil {
		return "", fmt.Errorf("--%s must name a program: %w", name, err)
	}
	return filepath.Abs(found)
}

// rounds measures Edgereel and slotopol alternately and prints the results.
func rounds(ctx context.Context, args []string, out, errs io.Writer) error {
	o, err := parseRounds(args, errs)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(o.data, "edgereel-rounds-*")
	if err != nil {
		return fmt.Errorf("create a temporary directory: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	report := newRoundsReport(o)
	for round := range o.rounds {
		for i, s := range []side{spins{program: o.edgereel}, slotopol{program: o.slotopol}} {
			measured, err := s.turn(ctx, &o.options, dir)
			if ctx.Err() != nil {
				return errors.New("stopped before the end")
			}
			if err != nil {
				return fmt.Errorf("round %d, %s: %w", round+1, report.Sides[i].Name, err)
			}
			report.Sides[i].add(measured)
			fmt.Fprintf(errs, "round %d  %-8s %8.0f/s  p50 %.2f ms  p99 %.2f ms\n", round+1, report.Sides[i].Name, measured.OpsPerS, measured.P50MS, measured.P99MS)
		}
	}
	report.conclude()
	if o.asJSON {
		return printJSON(out, report)
	}
	return report.print(out)
}

// spins measures Edgereel by running `edgereel bench spins`, which starts three node
// processes and the players.
type spins struct{ program string }

func (s spins) turn(ctx context.Context, o *options, dir string) (Sample, error) {
	cmd := peer(ctx, s.program, "bench", "spins", "--json", "--data", dir, "--shards", strconv.Itoa(defaultShards), "--players", strconv.Itoa(o.clients),
		"--seconds", strconv.FormatFloat(o.seconds, 'f', -1, 64))
	var failed strings.Builder
	cmd.Stderr = &failed
	out, err := cmd.Output()
	if err != nil {
		return Sample{}, fmt.Errorf("edgereel bench spins: %w: %s", err, failed.String())
	}
	var r struct {
		RoundsPerS        float64 `json:"rounds_per_s"`
		P50MS             float64 `json:"p50_ms"`
		P99MS             float64 `json:"p99_ms"`
		NodesUSPerRound   float64 `json:"nodes_us_per_round"`
		PlayersUSPerRound float64 `json:"players_us_per_round"`
	}
	if err := json.Unmarshal(out, &r); err != nil {
		return Sample{}, fmt.Errorf("read Edgereel's results: %w", err)
	}
	return Sample{
		OpsPerS: r.RoundsPerS, P50MS: r.P50MS, P99MS: r.P99MS,
		CPUUSPerOp: r.NodesUSPerRound + r.PlayersUSPerRound, ServerUSPerOp: r.NodesUSPerRound,
	}, nil
}

// peer returns a command that receives SIGTERM when ctx is done. The command runs in
// its own process group. Otherwise Ctrl-C would signal it twice, through the terminal
// and through ctx, and the second signal would make it exit without cleaning up.
func peer(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	return cmd
}
