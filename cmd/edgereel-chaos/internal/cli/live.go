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
	Scenario   string `arg:"" help:"A scenario file, or the name of one that comes with the program."`
	Cluster    string `help:"The cluster's file; without it $$EDGEREEL_CLUSTER, or the last dev's." placeholder:"FILE"`
	Token      string `required:"" env:"EDGEREEL_CHAOS_TOKEN_FILE" help:"File of a token with the role chaos; see edgereel-chaos token." placeholder:"FILE"`
	Kubernetes string `help:"The nodes are pods of this namespace, each named like its node; without it they are processes of this machine." placeholder:"NAMESPACE"`
	Confirm    string `help:"Do it, on the cluster of that name. Without it nothing is done." placeholder:"CLUSTER"`
	Out        string `placeholder:"DIR" help:"Folder of the results; it must be new or empty."`
	Seed       uint64 `help:"Decides every chance; 0 draws one." default:"0"`
	Game       string `help:"What the players bet on." default:"comet-spins"`
	Stake      int64  `help:"What they stake, in minor units." default:"100"`
	JSON       bool   `name:"json" help:"Print JSON instead of a table."`
}

// Help is kong's.
func (*liveCommand) Help() string {
	return `Breaks a cluster that somebody else runs. Without --confirm it prints what would be
done to whom, and does nothing. Players with wallets of their own, which the
experiment opens and funds, play meanwhile; nobody else's wallet is touched.

Every fault is leased: when this program dies or hangs, it heals within 10 s. Ctrl-C
heals everything and ends the run. The results, the verdict and the exit codes are
those of ` + "`edgereel-chaos run`" + `.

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
		return usage(errors.New("name the folder of the results with --out"))
	}
	e, err := c.existing()
	if err != nil {
		return usage(err)
	}
	if c.Seed == 0 {
		c.Seed = 1 + uint64(rand.Uint32()) //nolint:gosec // no secret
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
		return &failure{experiment.Aborted.ExitCode(), errors.New("the run was ended early; every fault is healed")}
	case err != nil:
		return err
	}
	return conclude(std, c.Out, r, c.JSON)
}

// existing reads what the cluster file and the flags say of the cluster.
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

// pidOf reads the file anew: a restarted node has another process.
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

// rehearse prints what would be done.
func (c *liveCommand) rehearse(ctx context.Context, std *streams, cfg experiment.Config, e experiment.Existing) error {
	r, err := experiment.Rehearse(ctx, cfg, e)
	if err != nil {
		return err
	}
	if c.JSON {
		return json.NewEncoder(std.out).Encode(r)
	}
	w := tabwriter.NewWriter(std.out, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "AT\tFOR\tFAULT\tNODES\tWHAT WOULD BE DONE, AS THINGS ARE NOW")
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

// guardCommand is what live starts to make a fault and to heal it.
type guardCommand struct{}

func (*guardCommand) Run() error { return outside.Guard(os.Stdin, os.Stdout, outside.Lease) }
