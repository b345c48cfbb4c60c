package chaoscli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"text/tabwriter"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/experiment/outside"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/termtext"
	"github.com/edgereel/edgereel/internal/textfile"
)

// maxStake keeps the amounts of a dry run from overflowing.
const maxStake = 1_000_000_000

type liveCommand struct {
	Scenario   string `arg:"" help:"A scenario file, or the name of a built-in scenario."`
	Cluster    string `help:"The cluster file. Defaults to $$EDGEREEL_CLUSTER, then to the most recent dev cluster." placeholder:"FILE" type:"path"`
	Token      string `required:"" env:"EDGEREEL_CHAOS_TOKEN_FILE" help:"File containing a token with the chaos role; see edgereel-chaos token." placeholder:"FILE"`
	Inject     string `help:"Shell command that injects the fault into the node $$NODE in $$REGION, and then exits." placeholder:"COMMAND" and:"commands" xor:"platform"`
	Heal       string `help:"Shell command that ends the fault. It must be safe to repeat." placeholder:"COMMAND" and:"commands"`
	Kubernetes string `help:"Namespace of pods that are named after their nodes. For the Helm chart, use --inject and --heal." placeholder:"NAMESPACE" xor:"platform"`
	Confirm    string `help:"Name of the cluster, to confirm the run. Without it, no fault is injected." placeholder:"CLUSTER"`
	Out        string `placeholder:"DIR" help:"Directory for the results; it must be new or empty."`
	Seed       uint64 `help:"Seed for all random choices; 0 picks a random seed." default:"0"`
	Game       string `help:"The game that the test players play." default:"comet-spins"`
	Stake      int64  `help:"The stake per round, in minor units." default:"100"`
	JSON       bool   `name:"json" help:"Print JSON instead of a table."`
}

// Help implements kong.HelpProvider.
func (*liveCommand) Help() string {
	return `Judges how an existing cluster copes with a fault. Without --confirm, it only prints the
planned actions, and whose money would move. The test players belong to the token's
brand, which must have the jurisdiction TEST unless the cluster is a dev cluster. Their
wallets are emptied at the end.

The commands of --inject and --heal run once for each selected node, with the variables
NODE, REGION, FAULT and FAULT_SECONDS. Without them, the nodes must be local processes.
If the scenario has a length but no method, the run only watches while you inject a
fault. The verdict is aborted if a fault has no visible effect, hits other nodes or cuts
off this machine, or if a node's TCP port is closed.

Every fault is leased: if this process dies or hangs, healing starts within 10 s.
Ctrl-C heals all faults, aborts the run and writes its report. The results, the verdict
and the exit codes are the same as for the run command. See docs/operate/game-day.md.

Examples:

    edgereel-chaos token --operator gameday --keys prod/keys/tokens.json > chaos.token
    edgereel-chaos live freeze-leader --token chaos.token
    edgereel-chaos live stop-region.yaml --token chaos.token --confirm prod --out game-day \
      --inject 'ssh "$NODE" sudo systemctl stop edgereel' \
      --heal 'ssh "$NODE" sudo systemctl start --no-block edgereel'`
}

func (c *liveCommand) Run(ctx context.Context, std *streams) error {
	s, text, err := readScenario(c.Scenario)
	if err != nil {
		return usage(err)
	}
	if c.Confirm != "" && c.Out == "" {
		return usage(errors.New("specify a directory for the results with --out"))
	}
	if c.Stake < 1 || c.Stake > maxStake {
		return usage(fmt.Errorf("--stake %d is not between 1 and %d", c.Stake, maxStake))
	}
	e, err := c.existing(std)
	if err != nil {
		return usage(err)
	}
	if c.Seed == 0 {
		c.Seed = 1 + uint64(rand.Uint32()) //nolint:gosec // not security-sensitive
	}
	cfg := experiment.Config{
		Scenario: s, Text: text, Dir: c.Out, Seed: c.Seed,
		Replay: c.replay(), Game: c.Game, StakeMinor: c.Stake,
		Progress: func(text string) { fmt.Fprintln(std.err, text) },
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	if c.Confirm == "" {
		return c.rehearse(ctx, std, cfg, e)
	}
	// Ctrl-C also ends a reader such as tee, and the run must still take its money back.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	r, err := experiment.Live(ctx, cfg, e, c.Confirm)
	switch {
	case errors.Is(err, context.Canceled) && r != nil:
		fmt.Fprintln(std.err, err)
	case errors.Is(err, context.Canceled):
		return &failure{experiment.Aborted.ExitCode(), err}
	case err != nil:
		return err
	}
	return conclude(std, c.Out, r, c.JSON)
}

// replay returns the command that repeats the run.
func (c *liveCommand) replay() string {
	line := fmt.Sprintf("edgereel-chaos live %s --seed %d --confirm %s --out NEW --stake %d", termtext.ShellWord(c.Scenario), c.Seed, c.Confirm, c.Stake)
	for _, flag := range [][2]string{{"game", c.Game}, {"kubernetes", c.Kubernetes}, {"inject", c.Inject}, {"heal", c.Heal}} {
		if flag[1] != "" {
			line += " --" + flag[0] + " " + termtext.ShellWord(flag[1])
		}
	}
	return line
}

// existing describes the target cluster, based on the cluster file and the flags.
func (c *liveCommand) existing(std *streams) (experiment.Existing, error) {
	e := experiment.Existing{Admins: map[string]string{}, Inject: c.Inject, Heal: c.Heal}
	file, err := clusterfile.Open(c.Cluster)
	if err != nil {
		return e, err
	}
	fmt.Fprintf(std.err, "Cluster: %s\n", file)
	if e.Roots, err = file.Roots(); err != nil {
		return e, err
	}
	token, err := textfile.ReadFile(c.Token)
	if err != nil {
		return e, fmt.Errorf("read the token: %w", err)
	}
	e.Nodes, e.Token = file.ClientNodes(), strings.TrimSpace(string(token))
	for _, n := range file.Nodes {
		e.Admins[n.Node] = n.Admin
	}
	e.Adapter = outside.Local{PID: func(node string) (int, error) { return pidOf(file.Path, node) }}
	if c.Kubernetes != "" {
		e.Adapter = &namedPods{Kubernetes: outside.Kubernetes{Namespace: c.Kubernetes}}
	}
	self, err := os.Executable()
	e.Guard = []string{self, "guard"}
	return e, err
}

// pidOf returns a node's process ID. It rereads the cluster file because the ID
// changes when the node restarts.
func pidOf(path, node string) (int, error) {
	file, err := clusterfile.Read(path)
	if err != nil {
		return 0, err
	}
	for _, n := range file.Nodes {
		if n.Node == node {
			return n.PID, nil
		}
	}
	return 0, fmt.Errorf("the cluster file has no node %s", node)
}

// rehearse performs a dry run and prints the planned actions.
func (c *liveCommand) rehearse(ctx context.Context, std *streams, cfg experiment.Config, e experiment.Existing) error {
	r, err := experiment.Rehearse(ctx, cfg, e)
	if err != nil {
		return err
	}
	if c.JSON {
		return json.NewEncoder(std.out).Encode(r)
	}
	w := tabwriter.NewWriter(std.out, 0, 4, 2, ' ', 0)
	if len(r.Faults) == 0 {
		fmt.Fprintf(w, "The run injects nothing. It watches for %s while you inject and heal a fault.\n", cfg.Scenario.Length)
	} else {
		fmt.Fprintln(w, "AT\tFOR\tFAULT\tNODES\tPLANNED ACTION")
	}
	for _, f := range r.Faults {
		for i, line := range f.Does {
			if i > 0 {
				fmt.Fprintf(w, "\t\t\t\t%s\n", line)
				continue
			}
			fmt.Fprintf(w, "%.1f s\t%.1f s\t%s\t%s\t%s\n", f.AtSeconds, f.Seconds, f.Fault, strings.Join(f.Nodes, ","), line)
		}
	}
	_ = w.Flush()
	fmt.Fprintf(std.out, "\n%s\n", r.Money)
	for _, warning := range r.Warnings {
		fmt.Fprintf(std.out, "\nWarning: %s.\n", warning)
	}
	fmt.Fprintf(std.out, "\nNothing was done. To do it, add --confirm %s --out DIR.\n", r.Cluster)
	return nil
}

// guardCommand is the subprocess that live starts to inject a fault and heal it.
type guardCommand struct{}

func (*guardCommand) Run() error { return outside.Guard(os.Stdin, os.Stdout, outside.Lease) }
