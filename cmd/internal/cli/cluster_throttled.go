package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// clusterBlocks is `edgereel cluster throttled`.
type clusterBlocks struct {
	reachFlags
	Lift    *string `help:"Lift the block on an IP address or a listed target." placeholder:"TARGET" xor:"lift"`
	LiftAll bool    `help:"Lift all blocks." xor:"lift"`
}

// trafficBlocksReport is the --json output of cluster throttled.
type trafficBlocksReport struct {
	Schema int                  `json:"schema"`
	Lifted bool                 `json:"lifted"` // whether the command has lifted the listed blocks
	Blocks []trafficBlockReport `json:"blocks"`
	Failed []string             `json:"failed"` // the nodes that did not respond or refused the call
}

type trafficBlockReport struct {
	Node      string `json:"node"`
	Target    string `json:"target"` // a network in CIDR notation, or a wallet id
	Cause     string `json:"cause"`  // failed_auth or player_rate
	ExpiresMS int64  `json:"expires_ms"`
	Calls     uint64 `json:"calls"` // the calls that arrived during the block
}

func (*clusterBlocks) Help() string {
	return `If traffic.block_after_refusals is set, a node temporarily blocks an address that
keeps failing to authenticate, or a wallet whose player keeps exceeding the rate
limit. This command lists or lifts those blocks on every node. It requires the admin
role and is safe to retry. It does not affect "edgereel player block".

Exit codes: 0 done, 1 a node failed (run it again), 10 the target is not blocked.

Examples:
  edgereel cluster throttled
  edgereel cluster throttled --lift 203.0.113.7
  edgereel cluster throttled --lift-all --json`
}

// Run lists or lifts the blocks of all nodes.
func (c *clusterBlocks) Run(ctx context.Context, std *streams) error {
	if c.Lift != nil && *c.Lift == "" {
		return usage("--lift needs an IP address or a listed target")
	}
	cluster, err := c.connect(ctx, admin.Options{Scope: admin.AllNodes, NeedsEveryNode: true})
	if err != nil {
		return err
	}
	defer cluster.Close()
	report := &trafficBlocksReport{Schema: 1, Lifted: c.Lift != nil || c.LiftAll, Blocks: []trafficBlockReport{}, Failed: []string{}}
	var errs []error
	for _, n := range cluster.Nodes {
		blocks, err := c.ask(ctx, cluster, n)
		if err != nil {
			report.Failed, errs = append(report.Failed, n.Name), append(errs, fmt.Errorf("node %s: %w", n.Name, err))
		}
		for _, b := range blocks {
			report.Blocks = append(report.Blocks, trafficBlockReport{n.Name, b.GetTarget(), b.GetCause(), b.GetExpiresMs(), b.GetCalls()})
		}
	}
	if len(errs) > 0 && len(errs) == len(cluster.Nodes) {
		return errs[0]
	}
	if err := errors.Join(append(errs, c.print(std.out, report))...); err != nil {
		return err
	}
	if c.Lift != nil && len(report.Blocks) == 0 {
		return &failure{ExitVerdict, fmt.Errorf("no node blocks %q; run `edgereel cluster throttled` to see the targets", *c.Lift)}
	}
	return nil
}

func (c *clusterBlocks) ask(ctx context.Context, cluster *admin.Client, n admin.Node) ([]*edgereelv1.TrafficBlock, error) {
	if n.Err != nil {
		return nil, n.Err
	}
	node, err := cluster.Node(n.Name, cluster.Token)
	if err != nil {
		return nil, err
	}
	request := &edgereelv1.LiftTrafficBlocksRequest{All: c.LiftAll}
	if c.Lift != nil {
		request.Target = *c.Lift
	} else if !c.LiftAll {
		return node.TrafficBlocks(ctx)
	}
	lifted, err := node.LiftTrafficBlocks(ctx, request)
	if failed, ok := errors.AsType[*client.Error](err); len(lifted) > 0 || ok && failed.Effect == client.Unknown {
		noteChange(ctx)
	}
	return lifted, err
}

func (c *clusterBlocks) print(out io.Writer, r *trafficBlocksReport) error {
	if c.JSON {
		return printJSON(out, r)
	}
	if len(r.Blocks) == 0 {
		_, err := fmt.Fprintln(out, "No blocks were found.")
		return err
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODE\tTARGET\tCAUSE\tCALLS\tEXPIRES (UTC)")
	for _, b := range r.Blocks {
		expires := clockTime(b.ExpiresMS)
		if r.Lifted {
			expires = "lifted"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%s\n", b.Node, b.Target, b.Cause, b.Calls, expires)
	}
	return table.Flush()
}
