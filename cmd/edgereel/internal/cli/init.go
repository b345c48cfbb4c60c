package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/provision"
	"github.com/edgereel/edgereel/node/gateway"
)

// clusterInit is `edgereel cluster init`.
type clusterInit struct {
	Plan    string `help:"What the cluster consists of, see below." required:"" placeholder:"FILE" type:"path"`
	Out     string `help:"The folder to write, new or empty." required:"" placeholder:"DIR" type:"path"`
	Offline bool   `help:"Do not look for running nodes at the plan's addresses."`
	JSON    bool   `help:"Print JSON, see docs/cli-json.md."`
}

// initReport is --json of cluster init.
type initReport struct {
	Schema      int              `json:"schema"`
	Cluster     string           `json:"cluster"`
	ClusterFile string           `json:"cluster_file"`  // what the other verbs take as --cluster
	Authority   string           `json:"authority"`     // the folder of the authority
	ExpiresAtMS int64            `json:"expires_at_ms"` // the end of certificates and of the cluster file's token
	Nodes       []initNodeReport `json:"nodes"`
}

type initNodeReport struct {
	Node   string `json:"node"`
	Region string `json:"region"`
	Votes  bool   `json:"votes"`
	Folder string `json:"folder"`         // what belongs on the node's host
	Zone   string `json:"zone,omitempty"` // where the plan names one
}

// Help is shown by --help.
func (*clusterInit) Help() string {
	return `Makes what a new cluster needs before its first start: in DIR/nodes one folder for each
node with its node.yaml, certificate and keys, in DIR/ca the authority, in DIR/keys the
keys that all nodes share, and DIR/cluster.json for its administrators. It starts nothing,
and is refused where a node runs at an address of the plan. Private keys lie wrapped, by the wrap-key.txt in the folder of their
node or in DIR, and are lost without it: edgereel node wrap --help.

A plan:
  cluster: prod
  operators:
    - {id: acme, jurisdiction: MT}
  nodes:
    - {node: eu-west-1, region: eu-west, address: "10.0.1.10:7443"}
    - {node: us-east-1, region: us-east, address: "10.0.2.10:7443"}
    - {node: ap-south-1, region: ap-south, address: "10.0.3.10:7443"}

Players and nodes reach a node at its address, on UDP and TCP. It listens there too, or
where that is a name on all addresses of its host; "listen" says otherwise. Metrics are at
the next port of loopback, or at "admin". All nodes vote, or those that "voters" lists:
three in three regions, or five as 2+2+1. A node may name its "zone": two voters of a
region cannot share one.

Exit codes: 0 done, 1 refused and nothing is written, 2 usage.

Examples:
  edgereel cluster init --plan plan.yaml --out prod
  edgereel cluster init --plan plan.yaml --out prod --json | jq -r '.nodes[].folder'`
}

// Run writes the folder.
func (c *clusterInit) Run(ctx context.Context, std *streams) error {
	plan, err := provision.ReadPlan(c.Plan)
	if err != nil {
		return err
	}
	if entries, err := os.ReadDir(c.Out); err == nil && len(entries) > 0 {
		return fmt.Errorf("%s has something in it (%s): name a new folder, since a cluster is made only once", c.Out, entries[0].Name())
	}
	if !c.Offline {
		if err := refuseRunning(ctx, plan); err != nil {
			return err
		}
	}
	report, err := c.write(plan, time.Now())
	if err != nil {
		return errors.Join(err, provision.Folder(c.Out).Remove())
	}
	noteChange(ctx)
	if c.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out)
}

func (c *clusterInit) write(plan provision.Plan, now time.Time) (*initReport, error) {
	made, err := provision.Prepare(provision.Folder(c.Out), plan, now)
	if err != nil {
		return nil, err
	}
	report := &initReport{
		Schema: 1, Cluster: plan.Cluster, ClusterFile: filepath.Join(c.Out, "cluster.json"), Authority: made.Authority(),
		ExpiresAtMS: now.Add(provision.CertificateLife).UnixMilli(),
	}
	file := &clusterfile.File{CA: filepath.Join("ca", filepath.Base(made.CA())), Players: []clusterfile.Player{}}
	for _, n := range plan.Nodes {
		report.Nodes = append(report.Nodes, initNodeReport{n.Node, n.Region, slices.Contains(plan.Voters(0), n.Node), made.Node(n.Node), n.Zone})
		known := clusterfile.Node{Node: n.Node, Region: n.Region, API: n.Public}
		if admin := n.Config.Addresses.Admin; isLoopback(admin) == isLoopback(n.Public) {
			known.Admin = admin
		}
		file.Nodes = append(file.Nodes, known)
	}
	issuer, err := made.Tokens()
	if err == nil {
		file.OperatorToken, err = issuer.Operator(plan.Nodes[0].Config.Operators[0].ID, gateway.AllRoles(), provision.CertificateLife)
	}
	if err != nil {
		return nil, fmt.Errorf("issue the administrators' token: %w", err)
	}
	return report, clusterfile.Write(report.ClusterFile, file)
}

// isLoopback tells an address that only its own host reaches.
func isLoopback(address string) bool {
	addr, err := netip.ParseAddrPort(address)
	return err == nil && addr.Addr().IsLoopback()
}

func (r *initReport) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "Cluster %s is ready to be started.\n\nNODE\tREGION\tVOTES\tFOLDER\n", r.Cluster)
	for _, n := range r.Nodes {
		place := n.Region
		if n.Zone != "" {
			place += ", zone " + n.Zone
		}
		fmt.Fprintf(table, "%s\t%s\t%t\t%s\n", n.Node, place, n.Votes, n.Folder)
	}
	fmt.Fprintf(table, `
Next:
  1. Bring each folder to its node's host, for the user that runs the node.
  2. Start each node there: edgereel node --config node.yaml
  3. Look at the cluster: edgereel cluster status --cluster %s

Keep %s where no node runs: who has it can add nodes.
Its key is read only with %s: keep a copy of that elsewhere.
The administrators' token ends on %s: edgereel cluster token --help
`, r.ClusterFile, r.Authority, provision.Folder(filepath.Dir(r.Authority)).Identity(), dayOf(r.ExpiresAtMS))
	return table.Flush()
}
