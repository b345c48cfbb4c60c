package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/roll"
	"github.com/edgereel/edgereel/node/config"
)

// rollFlags are the flags shared by cluster upgrade and cluster activate.
type rollFlags struct {
	reachFlags
	Within time.Duration `help:"How long to wait for a node." default:"2m" placeholder:"DURATION" name:"timeout"`
}

// roll prepares a rolling upgrade of all members, including edges. restart and check are
// shell commands for one node, and may be empty. The caller closes the client.
func (f rollFlags) roll(ctx context.Context, std *streams, to, restart, check string) (*roll.Roll, *admin.Client, error) {
	h, err := f.connect(ctx, admin.Options{Scope: admin.AllNodes, NeedsEveryNode: true, Progress: std.err})
	if err != nil {
		return nil, nil, err
	}
	r := &roll.Roll{To: to, Within: f.Within, Tell: h.Tell}
	regions := map[string]string{} // a node that is down cannot report its region
	for _, n := range h.Nodes {
		if !n.Callable() { // the upgrade stops if this is a voter
			continue
		}
		caller, err := h.Node(n.Name, h.Token)
		if err != nil {
			h.Close()
			return nil, nil, err
		}
		r.Nodes, regions[n.Name] = append(r.Nodes, caller), n.Region
	}
	shell := func(script string) func(context.Context, string) error {
		return func(ctx context.Context, node string) error {
			cmd := exec.CommandContext(ctx, "sh", "-c", script)
			cmd.Env = append(os.Environ(), "NODE="+node, "REGION="+regions[node], "RELEASE="+to)
			cmd.Stdout, cmd.Stderr = std.err, std.err
			return cmd.Run()
		}
	}
	if r.Restart = shell(restart); check != "" {
		r.Check = shell(check)
	}
	return r, h, nil
}

// clusterUpgrade is `edgereel cluster upgrade`.
type clusterUpgrade struct {
	rollFlags
	To      string        `help:"Target release, as its edgereel version prints it." required:"" placeholder:"RELEASE"`
	Restart string        `help:"Shell command that installs the release on one node and restarts it." placeholder:"COMMAND"`
	Check   string        `help:"Shell command that must first succeed for every node, also with --dry-run." placeholder:"COMMAND"`
	Pause   time.Duration `help:"How long to watch the cluster after each node." default:"30s" placeholder:"DURATION"`
	DryRun  bool          `help:"Only check the cluster and print the restart order."`
}

// upgradeReport is the --json output of cluster upgrade and activate.
type upgradeReport struct {
	Schema  int      `json:"schema"`
	Release string   `json:"release"`
	Nodes   []string `json:"nodes"` // the nodes that were restarted, in order; with --dry-run, those that would be
	// StoppedNodes lists the edges that were not running, so that their release is unknown.
	StoppedNodes []string `json:"stopped_nodes,omitempty"`
	// LoweredPools lists the jackpots that count less of a round's cost after the activation.
	LoweredPools []loweredPool `json:"lowered_pools,omitempty"`
}

// checkedNodes names the nodes whose release is known.
func checkedNodes(r *roll.Roll) string {
	if len(r.Stopped()) == 0 {
		return "All nodes"
	}
	return "All nodes except the stopped edges (" + strings.Join(r.Stopped(), ", ") + ")"
}

func (*clusterUpgrade) Help() string {
	return `Runs your restart command for one node at a time, edge nodes first and leaders last.
The command receives NODE, REGION and RELEASE in its environment, and must stop the
node with SIGTERM. Use --check, which gets the same variables, to test that each host
can be reached and has the new package.

The cluster must run v0.8.0 or newer, and must have activated it. For an older one,
the command restarts nothing and prints the steps.

The upgrade stops if replicas diverge, the cluster causes a round to fail, none of a
node's key providers responds, or a node does not come back. Run it again to
continue. Without --timeout, it keeps waiting for a node that is catching up.

Until you run edgereel cluster activate, you can roll back by passing the previous
release to --to. A rollback starts with any node that did not come back.

Exit codes: 0 all running nodes have the release, 1 stopped, 2 usage.

Examples:
  edgereel cluster upgrade --to "$RELEASE" --dry-run --check ./check-host.sh
  edgereel cluster upgrade --to "$RELEASE" --restart ./restart-node.sh`
}

// Run performs the rolling upgrade.
func (c *clusterUpgrade) Run(ctx context.Context, std *streams, parsed *kong.Context) error {
	if c.Restart == "" && !c.DryRun {
		return usage("pass --restart COMMAND or --dry-run")
	}
	r, cluster, err := c.roll(ctx, std, c.To, c.Restart, c.Check)
	if err != nil {
		return err
	}
	defer cluster.Close()
	r.Pause, r.WaitWhileGaining = c.Pause, !timeoutGiven(parsed)
	run := r.Run
	if c.DryRun {
		run = r.Order
	}
	nodes, err := run(ctx)
	switch {
	case err != nil && len(nodes) > 0 && !c.DryRun:
		return &client.Error{
			Effect: client.Unknown, Code: "upgrade_stopped", Err: errors.New(err.Error()),
			Hint: "Restarted so far: " + strings.Join(nodes, ", ") + ". Fix the cause and run the command again, or roll back with --to.",
		}
	case err != nil:
	case c.JSON:
		if len(nodes) == 0 {
			fmt.Fprintln(std.err, c.nothingRestarted(r))
		}
		err = printJSON(std.out, upgradeReport{1, c.To, notNil(nodes), r.Stopped(), nil})
	case len(nodes) == 0:
		_, err = fmt.Fprintln(std.out, c.nothingRestarted(r))
	case c.DryRun:
		_, err = fmt.Fprintf(std.out, "The cluster is ready. The order is %s.\n", strings.Join(nodes, ", "))
	default:
		_, err = fmt.Fprintf(std.out, "%s run %s. Once you are sure that you will not roll back, run: edgereel cluster activate\n", checkedNodes(r), c.To)
	}
	return err
}

func (c *clusterUpgrade) nothingRestarted(r *roll.Roll) string {
	return fmt.Sprintf("%s run %s already, so this command restarted nothing.", checkedNodes(r), c.To)
}

// clusterActivate is `edgereel cluster activate`.
type clusterActivate struct {
	rollFlags
	DryRun    bool    `help:"Only check that all nodes are healthy and run the same release, and show which RTPs would fall."`
	Approvals *string `help:"Choose how approvers are identified: by-token or by-name. Required if the cluster has never chosen." enum:"by-token,by-name" placeholder:"MODE"`
}

func (*clusterActivate) Help() string {
	return `Finalizes an upgrade: the shards and the release registry switch to the rules of the
new release. You cannot roll back afterwards, and a node that runs the previous
binary stops.

A cluster that has never chosen its approvals needs --approvals. Without it, the command
changes nothing, and lists the callers that by-token affects.

A cluster that still has draw algorithm 1, or cap rule 1 or 2, switches to algorithm 2
and rule 3, so its auditors and players need verifiers of v0.7.0 or newer. The pots keep
their funds and mean odds, but expensive rounds can return less. The command first names
each such pool and mode, so run it with --dry-run to see them in advance.

Exit codes: 0 active, 1 rejected or timed out (run it again), 2 usage.

Examples:
  edgereel cluster activate --dry-run
  edgereel cluster activate
  edgereel cluster activate --approvals by-token`
}

// Run finalizes the upgrade.
func (c *clusterActivate) Run(ctx context.Context, std *streams) error {
	r, cluster, err := c.roll(ctx, std, "", "", "")
	if err != nil {
		return err
	}
	defer cluster.Close()
	release, err := r.Release(ctx)
	if err != nil {
		return err
	}
	var lowered []loweredPool
	if roll.Switches(release) {
		if lowered, err = readLoweredPools(ctx, cluster); err != nil {
			return err
		}
	}
	// This comes first, so that it is seen before the choice of approvals, and because a run that is
	// repeated after a timeout finds the pools switched.
	notice := std.out
	if c.JSON {
		notice = std.err
	}
	for _, pool := range lowered {
		fmt.Fprint(notice, pool.describe())
	}
	if err := c.checkApprovals(ctx, std, cluster); err != nil {
		return err
	}
	if !c.DryRun {
		release, err = r.Activate(ctx)
	}
	if err == nil && c.asks(config.ApprovalsByToken) && !c.DryRun {
		err = requireTokens(ctx, cluster, "chosen at the activation of "+release)
	}
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(std.out, upgradeReport{1, release, []string{}, r.Stopped(), lowered})
	}
	result := "The cluster follows the rules of %s.\n"
	if c.asks(config.ApprovalsByToken) {
		result += tokensRequired + "\n"
	} else if c.asks(config.ApprovalsByName) {
		result += "Dual approval accepts unverified names. The next activation asks again, unless node.yaml has \"approvals: by-name\".\n"
	}
	if c.DryRun {
		result = checkedNodes(r) + " are healthy and run %s. Nothing was changed.\n"
	}
	_, err = fmt.Fprintf(std.out, result, release)
	return err
}
