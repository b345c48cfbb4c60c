package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/roll"
)

// rollFlags are those of upgrade and activate.
type rollFlags struct {
	reachFlags
	Within time.Duration `help:"How long to wait for a node." default:"2m" placeholder:"DURATION"`
}

// roll reaches every node of the cluster file. restart is the shell command, if there is one.
func (f rollFlags) roll(ctx context.Context, std *streams, to, restart string) (*roll.Roll, func(), error) {
	h, done, err := f.begin(ctx, std)
	if err != nil {
		return nil, nil, err
	}
	r := &roll.Roll{To: to, Within: f.Within, Tell: h.tell}
	regions := map[string]string{} // by the file, since a node that is down does not say
	for _, n := range h.file.Nodes {
		caller, err := h.c.Node(n.Node, h.file.OperatorToken)
		if err != nil {
			done()
			return nil, nil, err
		}
		r.Nodes, regions[n.Node] = append(r.Nodes, caller), n.Region
	}
	r.Drain = func(ctx context.Context, node string) error {
		return h.step(ctx, func(n *client.NodeCaller) error { return n.Drain(ctx, node) })
	}
	r.Restart = func(ctx context.Context, node string) error {
		cmd := exec.CommandContext(ctx, "sh", "-c", restart)
		cmd.Env = append(os.Environ(), "NODE="+node, "REGION="+regions[node], "RELEASE="+to)
		cmd.Stdout, cmd.Stderr = std.err, std.err
		return cmd.Run()
	}
	return r, done, nil
}

// clusterUpgrade is `edgereel cluster upgrade`.
type clusterUpgrade struct {
	rollFlags
	To      string        `help:"The release, as cluster status will show it." required:"" placeholder:"RELEASE"`
	Restart string        `help:"Shell command that gives one node the release and restarts it." placeholder:"COMMAND"`
	Pause   time.Duration `help:"How long to watch the cluster after each node." default:"30s" placeholder:"DURATION"`
	DryRun  bool          `help:"Check the cluster and print the order."`
}

// upgradeReport is --json of cluster upgrade and activate.
type upgradeReport struct {
	Schema  int      `json:"schema"`
	Release string   `json:"release"`
	Nodes   []string `json:"nodes"` // those that were restarted, or would be, in their order
}

// Help is shown by --help.
func (*clusterUpgrade) Help() string {
	return `Runs your command for one node after the other: edges first, leaders last. The command
finds NODE, REGION and RELEASE in its environment, and stops the node by SIGTERM. A node of
the first release is drained before, and takes no players until it is restarted.

It stops when replicas differ, when a round fails by the cluster's fault, when a node has
no key provider that answers, and when a node does not come back. Repeating it goes on.
The same command goes back to the previous release, until edgereel cluster activate; a
node that has not come back is then the first.

Exit codes: 0 all nodes run the release, 1 stopped, 2 usage.

Examples:
  edgereel cluster upgrade --to 1.1.0 --dry-run
  edgereel cluster upgrade --to 1.1.0 --restart ./restart-node.sh`
}

// Run rolls the cluster.
func (c *clusterUpgrade) Run(ctx context.Context, std *streams) error {
	if c.Restart == "" && !c.DryRun {
		return usage("give --restart COMMAND, or --dry-run")
	}
	r, done, err := c.roll(ctx, std, c.To, c.Restart)
	if err != nil {
		return err
	}
	defer done()
	r.Pause = c.Pause
	run := r.Run
	if c.DryRun {
		run = r.Order
	}
	nodes, err := run(ctx)
	switch {
	case err != nil && len(nodes) > 0 && !c.DryRun:
		return &client.Error{
			Effect: client.Unknown, Code: "upgrade_stopped", Err: errors.New(err.Error()),
			Hint: "It has restarted " + strings.Join(nodes, ", ") + ". Mend the cause and repeat it, or go back with --to.",
		}
	case err != nil:
	case c.JSON:
		err = printJSON(std.out, upgradeReport{1, c.To, notNil(nodes)})
	case c.DryRun && len(nodes) > 0:
		_, err = fmt.Fprintf(std.out, "The cluster is ready. The order is %s.\n", strings.Join(nodes, ", "))
	default:
		_, err = fmt.Fprintf(std.out, "All nodes run %s. When you will not go back: edgereel cluster activate\n", c.To)
	}
	return err
}

// clusterActivate is `edgereel cluster activate`.
type clusterActivate struct{ rollFlags }

// Help is shown by --help.
func (*clusterActivate) Help() string {
	return `Ends an upgrade: shards and registry take up the rules of the new release. There is no
way back afterwards, and a node with the previous program stops.

Exit codes: 0 active, 1 refused or out of time (repeat it), 2 usage.

Example:
  edgereel cluster activate`
}

// Run ends the hold.
func (c *clusterActivate) Run(ctx context.Context, std *streams) error {
	r, done, err := c.roll(ctx, std, "", "")
	if err != nil {
		return err
	}
	defer done()
	release, err := r.Activate(ctx)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(std.out, upgradeReport{1, release, []string{}})
	}
	_, err = fmt.Fprintf(std.out, "The cluster follows the rules of %s.\n", release)
	return err
}
