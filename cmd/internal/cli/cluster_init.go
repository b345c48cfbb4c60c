package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// clusterInit is `edgereel cluster init`.
type clusterInit struct {
	Plan    string `help:"YAML file that describes the cluster, as shown above." required:"" placeholder:"FILE" type:"path"`
	Out     string `help:"Output directory. It must be new or empty." required:"" placeholder:"DIR" type:"path"`
	Offline bool   `help:"Do not look for running nodes at the plan's addresses."`
	JSON    bool   `help:"Print JSON, see docs/cli-json.md."`
}

// initReport is the --json output of cluster init.
type initReport struct {
	Schema      int              `json:"schema"`
	Cluster     string           `json:"cluster"`
	ClusterFile string           `json:"cluster_file"`  // the file to pass to other commands as --cluster
	Authority   string           `json:"authority"`     // the directory of the CA
	ExpiresAtMS int64            `json:"expires_at_ms"` // when the certificates and the cluster file's token expire
	Nodes       []initNodeReport `json:"nodes"`
}

type initNodeReport struct {
	Node   string `json:"node"`
	Region string `json:"region"`
	Votes  bool   `json:"votes"`
	Folder string `json:"folder"`         // the directory to copy to the node's host
	Zone   string `json:"zone,omitempty"` // present if the plan gives the node a zone
	Area   string `json:"area,omitempty"` // present if the node's region is in an area
}

func (*clusterInit) Help() string {
	return `Creates everything that a new cluster needs before its first start. DIR/nodes has a
directory for each node with its node.yaml, certificate and keys. DIR/ca holds the
CA, DIR/keys the keys that the nodes share, and DIR/cluster.json the administrators'
cluster file. The command starts nothing, and fails if a node is already running at
an address in the plan.

Private keys are encrypted (wrapped) with the wrap-key.txt in their node's directory
or in DIR. They cannot be recovered without it: see edgereel node wrap --help.

A plan looks like this:

  cluster: prod
  operators:
    - {id: trial, jurisdiction: TEST}
  nodes:
    - {node: eu-west-1, region: eu-west, address: "10.0.1.10:7443"}
    - {node: us-east-1, region: us-east, address: "10.0.2.10:7443"}
    - {node: ap-south-1, region: ap-south, address: "10.0.3.10:7443"}

Players and other nodes reach a node at its address, over UDP and TCP. The node
listens on that address, or on all interfaces if the address is a host name;
"listen" overrides this. Metrics are served on loopback at the next higher port;
"admin" overrides this.

Dual approval takes the tokens of two different people. In a test cluster for one
person, "approvals: by-name" accepts any two names instead.

All nodes vote, unless "voters" lists a subset. Use three voters in three regions,
or five as 2+2+1. A node may have a "zone"; two voters in one region must not share
a zone.

For players on several continents, give each voter and each operator an "area". An
area needs voters in three or more regions that are near each other, and keeps its
shards among them. With two areas, add one voter without an area at a third site,
so that either area can be lost. See docs/operate/areas.md.

"shards" is the number of wallet shards: at least one for each voting region, at
most 48, and by default four for each. A cluster grows by moving whole shards.

The sections "storage", "seamless_wallets" and "telemetry" are as in node.yaml.

To back the cluster up, add a target and a key from edgereel backup keygen:

  backup:
    target: {url: /mnt/backup}
    recipients: [age1...]

For reports, name the analytics service, and copy its secret to each voter:

  analytics: {url: "https://analytics.example:9480", secret_file: report.secret}

Exit codes: 0 done, 1 rejected (nothing was written), 2 usage.

Examples:
  edgereel cluster init --plan plan.yaml --out prod
  edgereel cluster init --plan plan.yaml --out prod --json | jq -r '.nodes[].folder'`
}

// Run creates the cluster's files.
func (c *clusterInit) Run(ctx context.Context, std *streams) error {
	plan, err := provision.ReadPlan(c.Plan)
	if err != nil {
		return err
	}
	// A failure removes the cluster's directories, so none of them may exist yet.
	if entries, err := os.ReadDir(c.Out); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("check that --out is empty: %w", err)
	} else if len(entries) > 0 {
		return fmt.Errorf("%s is not empty (it contains %s): choose a new directory, because a cluster is initialized only once", c.Out, entries[0].Name())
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
	return report.write(std.out)
}

func (c *clusterInit) write(plan provision.Plan, now time.Time) (*initReport, error) {
	made, err := provision.Prepare(provision.Folder(c.Out), plan, now)
	if err != nil {
		return nil, err
	}
	return writeClusterFile(made.Folder, plan, now)
}

// writeClusterFile writes the administrators' cluster file. It takes the token key from a
// voter, because a restored cluster may have rotated its keys.
func writeClusterFile(made provision.Folder, plan provision.Plan, now time.Time) (*initReport, error) {
	voter, err := made.Load(plan.Voters(0)[0])
	if err != nil {
		return nil, err
	}
	report := &initReport{
		Schema: 1, Cluster: plan.Cluster, ClusterFile: filepath.Join(string(made), "cluster.json"), Authority: made.Authority(),
		ExpiresAtMS: now.Add(provision.CertificateLife).UnixMilli(),
	}
	file := &clusterfile.File{CA: filepath.Join("ca", filepath.Base(made.CA())), Players: []clusterfile.Player{}}
	for _, n := range plan.Nodes {
		report.Nodes = append(report.Nodes, initNodeReport{n.Node, n.Region, slices.Contains(plan.AllVoters(), n.Node), made.Node(n.Node), n.Zone, plan.Areas()[n.Region]})
		cfg, err := config.Read(made.Config(n.Node))
		if err != nil {
			return nil, err
		}
		known := clusterfile.Node{Node: n.Node, Region: n.Region, API: n.Public, Edge: !cfg.HasRole(config.RoleVoter)}
		if admin := n.Config.Addresses.Admin; isLoopback(admin) == isLoopback(n.Public) {
			known.Admin = admin
		}
		file.Nodes = append(file.Nodes, known)
	}
	keys, err := keystore.Open(&voter, time.Now, nil)
	if err == nil {
		file.OperatorToken, err = keys.View().IssueToken(plan.Nodes[0].Config.Operators[0].ID, gateway.AllRoles(), 0, provision.CertificateLife)
	}
	if err != nil {
		return nil, fmt.Errorf("issue the administrators' token: %w", err)
	}
	if err := clusterfile.Write(report.ClusterFile, file); err != nil {
		return nil, err
	}
	return report, made.IgnoreInGit()
}

// isLoopback reports whether address is a loopback IP address with a port.
func isLoopback(address string) bool {
	addr, err := netip.ParseAddrPort(address)
	return err == nil && addr.Addr().IsLoopback()
}

func (r *initReport) write(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "Cluster %s is ready to be started.\n\nNODE\tREGION\tVOTES\tDIRECTORY\n", r.Cluster)
	for _, n := range r.Nodes {
		place := inArea(n.Region, n.Area)
		if n.Zone != "" {
			place += ", zone " + n.Zone
		}
		fmt.Fprintf(table, "%s\t%s\t%t\t%s\n", n.Node, place, n.Votes, n.Folder)
	}
	fmt.Fprintf(table, `
Next:
  1. Copy each directory to its node's host, owned by the user that runs the node.
  2. Start each node there: edgereel node --config node.yaml
  3. Check the cluster: edgereel cluster status --cluster %s

Protect %s and the voters' directories: they hold the CA key, which can add nodes.
Your copy of that key can be decrypted only with %s: back that file up separately.
The administrators' token expires on %s: edgereel cluster issue-token --help
`, r.ClusterFile, r.Authority, provision.Folder(filepath.Dir(r.Authority)).Identity(), dayOf(r.ExpiresAtMS))
	return table.Flush()
}
