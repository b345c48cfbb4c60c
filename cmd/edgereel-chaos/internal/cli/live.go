package cli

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
	"github.com/edgereel/edgereel/chaos/outside"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

type liveCommand struct {
	Scenario   string `arg:"" help:"A scenario file, or the name of a built-in scenario."`
	Cluster    string `help:"The cluster file. Defaults to $$EDGEREEL_CLUSTER, then to the most recent dev cluster." placeholder:"FILE"`
	Token      string `required:"" env:"EDGEREEL_CHAOS_TOKEN_FILE" help:"File containing a token with the chaos role; see edgereel-chaos token." placeholder:"FILE"`
	Kubernetes string `help:"Namespace of the nodes' pods, which must be named after the nodes. By default the nodes are local processes." placeholder:"NAMESPACE"`
	Confirm    string `help:"Name of the cluster, to confirm the run. Without it, no fault is injected." placeholder:"CLUSTER"`
	Out        string `placeholder:"DIR" help:"Directory for the results; it must be new or empty."`
	Seed       uint64 `help:"Seed for all random choices; 0 picks a random seed." default:"0"`
	Game       string `help:"The game that the test players play." default:"comet-spins"`
	Stake      int64  `help:"The stake per round, in minor units." default:"100"`
	JSON       bool   `name:"json" help:"Print JSON instead of a table."`
}

// Help implements kong.HelpProvider.
func (*liveCommand) Help() string {
	return `Injects faults into an existing cluster. Without --confirm, it only prints the planned
actions and the affected nodes. The experiment opens and funds wallets for its own
test players and touches no other wallet.

Every fault is leased: if this process dies or hangs, the fault heals within 10 s.
Ctrl-C heals all faults and aborts the run. The results, the verdict and the exit
codes are the same as for the run command.

Examples:

    edgereel-chaos token --keys cluster/keys/tokens.json > chaos.token
    edgereel-chaos live freeze-leader --token chaos.token
    edgereel-chaos live freeze-leader --token chaos.token --confirm dev-1a2b3c4d --out game-day`
}

func (c *liveCommand) Run(ctx context.Context, std *streams) error {
	s, text, err := readScenario(c.Scenario)
	if err != nil {
		return usage(err)
	}
	if c.Confirm != "" && c.Out == "" {
		return usage(errors.New("specify a directory for the results with --out"))
	}
	e, err := c.existing()
	if err != nil {
		return usage(err)
	}
	if c.Seed == 0 {
		c.Seed = 1 + uint64(rand.Uint32()) //nolint:gosec // not security-sensitive
	}
	cfg := experiment.Config{
		Scenario: s, Text: text, Dir: c.Out, Seed: c.Seed,
		Replay: fmt.Sprintf("edgereel-chaos live %s --seed %d --confirm %s --out NEW", c.Scenario, c.Seed, c.Confirm), Game: c.Game, StakeMinor: c.Stake,
		Progress: func(text string) { fmt.Fprintln(std.err, text) },
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	if c.Confirm == "" {
		return c.rehearse(ctx, std, cfg, e)
	}
	r, err := experiment.Live(ctx, cfg, e, c.Confirm)
	switch {
	case errors.Is(err, context.Canceled):
		return &failure{experiment.Aborted.ExitCode(), errors.New("the run was interrupted; all faults have been healed")}
	case err != nil:
		return err
	}
	return conclude(std, c.Out, r, c.JSON)
}

// existing describes the target cluster, based on the cluster file and the flags.
func (c *liveCommand) existing() (experiment.Existing, error) {
	e := experiment.Existing{Admins: map[string]string{}}
	file, err := clusterfile.Open(c.Cluster)
	if err != nil {
		return e, err
	}
	if e.Roots, err = file.Roots(); err != nil {
		return e, err
	}
	token, err := os.ReadFile(c.Token)
	if err != nil {
		return e, fmt.Errorf("read the token: %w", err)
	}
	e.Nodes, e.Token = file.ClientNodes(), strings.TrimSpace(string(token))
	for _, n := range file.Nodes {
		e.Admins[n.Node] = n.Admin
	}
	e.Adapter = outside.Local{PID: func(node string) (int, error) { return pidOf(file.Path, node) }}
	if c.Kubernetes != "" {
		e.Adapter = outside.Kubernetes{Namespace: c.Kubernetes}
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
	fmt.Fprintln(w, "AT\tFOR\tFAULT\tNODES\tPLANNED ACTION")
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
	fmt.Fprintf(std.out, "\nNothing was done. To do it, add --confirm %s --out DIR.\n", r.Cluster)
	return nil
}

// guardCommand is the subprocess that live starts to inject a fault and heal it.
type guardCommand struct{}

func (*guardCommand) Run() error { return outside.Guard(os.Stdin, os.Stdout, outside.Lease) }
