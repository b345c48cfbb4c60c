package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// changeFlags are the flags of every command that adds or removes voters.
type changeFlags struct {
	reachFlags
	Within time.Duration `help:"Timeout. Completed steps are kept; run the command again to continue." default:"30m" placeholder:"DURATION" name:"timeout"`
}

// membersReport is the --json output of cluster join and cluster decommission.
type membersReport struct {
	Schema int    `json:"schema"`
	Node   string `json:"node"`
	// Replaced is the node that the new node replaced, or empty.
	Replaced string         `json:"replaced"`
	Groups   []votersReport `json:"groups"`
}

// votersReport lists the voters of a Raft group after the change. Shard 0 is the
// release registry.
type votersReport struct {
	Shard  uint32   `json:"shard"`
	Voters []string `json:"voters"`
}

func newMembersReport(node, replaced string, groups []admin.Group) *membersReport {
	r := &membersReport{Schema: 1, Node: node, Replaced: replaced, Groups: []votersReport{}}
	for _, g := range groups {
		r.Groups = append(r.Groups, votersReport{g.Shard, notNil(g.Voters)})
	}
	return r
}

func (r *membersReport) print(out io.Writer, done string) error {
	for _, g := range r.Groups {
		note := ""
		if len(g.Voters) < 3 {
			note = ": one more failure would cost it its quorum, so join another node"
		}
		if _, err := fmt.Fprintf(out, "%s %s %s; its voters are %s%s\n", r.Node, done, placement.GroupName(g.Shard), strings.Join(g.Voters, ", "), note); err != nil {
			return fmt.Errorf("print the result: %w", err)
		}
	}
	return nil
}

// clusterDecommission is `edgereel cluster decommission`.
type clusterDecommission struct {
	changeFlags
	Node   string `arg:"" help:"Node to remove." placeholder:"NODE"`
	DryRun bool   `help:"Only print the groups that the node would leave. The cluster may still reject the removal."`
}

func (*clusterDecommission) Help() string {
	return `Removes a node from every shard and from the release registry, one Raft group at a
time. If the node leads a group, leadership is transferred first. The other nodes
discard their metadata about it, so its name can be reused with an empty disk. The
removal is rejected if too few of the remaining voters are up to form a quorum. It
waits while the node is running and has the only copy of a journal segment. A running
node is not removed if that would give one of three or more regions a shard's quorum.

The node then loses a voter's rights: it gets no more keys, data or certificates unless
you add it again. This last step needs the release registry. To invalidate the node's
current certificate as well, use edgereel cluster revoke node.

The node does not have to be running, so this also works after a lost disk or an
abandoned join. If a group in which the node does not vote has no leader, the
command prints a warning and continues. One replica of each shard must respond.

Exit codes: 0 removed, 1 rejected or timed out (run it again), 2 usage.

Examples:
  edgereel cluster decommission eu-west-2 --dry-run
  edgereel cluster decommission eu-west-2 --json | jq '.groups[] | {shard, voters}'`
}

// Run removes the node from all Raft groups.
func (d *clusterDecommission) Run(ctx context.Context, std *streams) error {
	h, err := d.connect(ctx, admin.Options{Scope: admin.AllVoters, Progress: std.err})
	if err != nil {
		return err
	}
	defer h.Close()
	ctx, cancel := context.WithTimeout(ctx, d.Within)
	defer cancel()
	// An unknown node is removed all the same, because gossip forgets one whose join was abandoned.
	known := h.HasHeardOf(d.Node)
	var groups []admin.Group
	if d.DryRun {
		groups, err = h.PlanDecommission(d.Node)
	} else {
		groups, err = h.Decommission(ctx, d.Node)
	}
	if err != nil {
		return err
	}
	if !known {
		noteNoChange(ctx)
		return fmt.Errorf("no voter was removed, because the cluster knows no node %q: check the name with `edgereel cluster status`", d.Node)
	}
	report := newMembersReport(d.Node, "", groups)
	if d.JSON {
		return printJSON(std.out, report)
	}
	if len(groups) == 0 {
		_, err := fmt.Fprintf(std.out, "%s is not a voter in any group\n", d.Node)
		return err
	}
	if d.DryRun {
		return report.print(std.out, "would leave")
	}
	if err := report.print(std.out, "left"); err != nil {
		return err
	}
	_, err = fmt.Fprintf(std.out, "%s can be stopped; before it joins again, move its data directory aside, and keep that until `edgereel doctor` passes\n", d.Node)
	return err
}

// clusterDrain is `edgereel cluster drain`.
type clusterDrain struct {
	reachFlags
	Node string `arg:"" help:"Node to drain." placeholder:"NODE"`
}

// drainReport is the --json output of cluster drain.
type drainReport struct {
	Schema int    `json:"schema"`
	Node   string `json:"node"`
}

func (*clusterDrain) Help() string {
	return `Prepares a node for shutdown, so that stopping it causes no election. The node
transfers all its leaderships, accepts no new ones, and asks the other nodes to send
it no new players. It continues to vote and to forward requests. It stays drained
until it is restarted. To move its data away, use edgereel cluster rebalance --drain.

Exit codes: 0 drained, 1 the node may still lead a group (run it again), 2 usage.

Example:
  edgereel cluster drain eu-west-2 && systemctl stop edgereel`
}

// Run drains the node.
func (d *clusterDrain) Run(ctx context.Context, std *streams) error {
	h, err := d.connect(ctx, admin.Options{Progress: std.err})
	if err != nil {
		return err
	}
	defer h.Close()
	if err := h.Drain(ctx, d.Node); err != nil {
		return fmt.Errorf("drain %s: %w", d.Node, err)
	}
	if d.JSON {
		return printJSON(std.out, &drainReport{1, d.Node})
	}
	_, err = fmt.Fprintf(std.out, "%s is drained and can be stopped: it leads no group and accepts no new players\n", d.Node)
	return err
}

// clusterJoin is `edgereel cluster join`.
type clusterJoin struct {
	changeFlags
	Config  string   `help:"Configuration file of the joining node, on this machine." required:"" placeholder:"FILE" type:"path"`
	Shards  []uint32 `help:"Shards to join (default: all shards in the configuration)." placeholder:"SHARD"`
	Replace string   `help:"Remove this node from each shard once the new node votes there, and decommission it if it has no vote left." placeholder:"NODE"`
}

func (*clusterJoin) Help() string {
	return `Run this command on the new node's host. It sets "join: true" on the shards in the
node's configuration, so that the node opens them empty instead of bootstrapping
them. It then waits for you to start the node, and adds the node to one shard at a
time. The node becomes a voter once it has caught up with the log. If the command is
interrupted, run it again to continue.

The node needs a certificate, the cluster's keys, an empty data directory, and a
configuration like that of the other nodes with its own name and addresses. It
announces its address to the other nodes itself. To reuse the name of an earlier
voter, decommission that voter first.

After the first cluster rebalance, the default is to join only the shards of the
replaced node, or else those that have lost a voter that the node's region can
provide. The cluster rejects a vote that would give one region a shard's quorum,
unless its voters are in only one or two regions.

Without --timeout, it gives up only after 30m in which the node has made no progress.

Exit codes: 0 the node is a voter, 1 rejected or timed out (run it again), 2 usage.

Examples:
  edgereel cluster join --config /etc/edgereel/eu-west-3.yaml
  edgereel cluster join --config node.yaml --shards 1,2 --replace us-east-1`
}

// Run adds the node as a voter.
func (j *clusterJoin) Run(ctx context.Context, std *streams, parsed *kong.Context) error {
	h, err := j.connect(ctx, admin.Options{Scope: admin.AllVoters, Progress: std.err})
	if err != nil {
		return err
	}
	defer h.Close()
	ctx, cancel := withTransferTimeout(ctx, parsed, j.Within)
	defer cancel()
	join, err := h.PrepareJoin(ctx, j.Config, j.Shards, j.Replace)
	if err != nil {
		return err
	}
	noteChange(ctx)
	groups, err := h.Join(ctx, join)
	if err != nil {
		return err
	}
	report := newMembersReport(join.Node, j.Replace, groups)
	if j.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out, "votes in")
}
