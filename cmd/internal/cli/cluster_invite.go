package cli

import (
	"context"
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// clusterInvite is `edgereel cluster invite`.
type clusterInvite struct {
	trustFlags
	Node    string        `arg:"" help:"The node's name."`
	Region  string        `help:"Region in which the node runs." required:"" placeholder:"REGION"`
	Role    string        `help:"voter (stores wallets) or edge (only serves players)." required:"" enum:"voter,edge" placeholder:"ROLE"`
	Address string        `help:"Address at which players and other nodes reach it." required:"" placeholder:"HOST:PORT"`
	Replace string        `help:"Revoke this voter once the new one votes." placeholder:"NODE"`
	Empty   bool          `help:"The voter joins without shards; cluster rebalance gives it some."`
	For     time.Duration `help:"Validity period of the token, at most 15m." default:"15m" placeholder:"DURATION"`
}

// inviteReport is the --json output of cluster invite.
type inviteReport struct {
	Schema      int    `json:"schema"`
	Node        string `json:"node"`
	ExpiresAtMS int64  `json:"expires_at_ms"`
	Token       string `json:"token"`
}

func (*clusterInvite) Help() string {
	return `Prints a single-use join token. Redeem it on the new host with edgereel node join.
Treat the token like a password, because a voter receives the cluster's keys.

A voter joins every shard. To add capacity instead, use --empty and then edgereel
cluster rebalance. After the first use of either, a voter joins only the shards of
the voter that it replaces, or those that have lost a voter.

You can invite an existing node again if it lost its disk, or if its certificate
expired while it was down. Joining revokes its earlier certificates.

Exit codes: 0 invited, 1 rejected, 2 usage.

Examples:
  edgereel cluster invite sa-east-e1 --role edge --region sa-east --address 10.0.4.20:7443
  edgereel cluster invite eu-west-2 --role voter --region eu-west --address 10.0.1.11:7443 --replace eu-west-1`
}

// Run requests a join token from the cluster and prints it.
func (c *clusterInvite) Run(ctx context.Context, std *streams) error {
	if c.For < time.Second || c.For > keystore.InvitationLife {
		return usage("--for %s is not between 1s and 15m", c.For)
	}
	return c.with(ctx, std, func(ctx context.Context, h *admin.Client) error {
		res, err := admin.Ask(ctx, h, (*client.NodeCaller).Invite, &edgereelv1.InviteRequest{
			Invitation: &edgereelv1.Invitation{Node: c.Node, Region: c.Region, Role: c.Role, Address: c.Address, Replaces: c.Replace},
			TtlSeconds: uint32(c.For / time.Second), Person: c.Person, Reason: c.Reason, Empty: c.Empty,
		})
		if err != nil {
			return err
		}
		word, err := ticketWord(ctx, h, res.GetToken())
		if err != nil {
			return err
		}
		if groups := h.View().DependsOnRegion(c.Region, c.Replace); c.Replace != "" && len(groups) > 0 {
			h.Tell("warning: once %s has joined, the loss of region %s will stop %s; replace it with a voter in another region when you can", c.Node, c.Region, admin.GroupNames(groups))
		}
		if c.JSON {
			return printJSON(std.out, inviteReport{1, c.Node, res.GetExpiresAtMs(), word})
		}
		fmt.Fprintf(std.err, "On the host of %s, before %s: edgereel node join TOKEN --out DIR\n", c.Node, timeOf(res.GetExpiresAtMs()))
		_, err = fmt.Fprintln(std.out, word)
		return err
	})
}

// nodeJoin is `edgereel node join`.
type nodeJoin struct {
	Token  string        `arg:"" help:"A join token, or - to read it from standard input."`
	Out    string        `help:"Directory for the node's files (default: the current one)." default:"." placeholder:"DIR" type:"path"`
	Listen string        `help:"Listen address (default: the address in the token)." placeholder:"HOST:PORT"`
	Admin  string        `help:"Address for metrics (default: the next higher port on loopback)." placeholder:"HOST:PORT"`
	Within time.Duration `help:"Give up after this time." default:"2m" placeholder:"DURATION" name:"timeout"`
	JSON   bool          `help:"Print JSON, see docs/cli-json.md."`
}

// nodeJoinReport is the --json output of node join.
type nodeJoinReport struct {
	Schema  int    `json:"schema"`
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	Votes   bool   `json:"votes"`
	Config  string `json:"config"` // the path of the node's configuration file
}

func (*nodeJoin) Help() string {
	return `Generates this host's private key, redeems a token from edgereel cluster invite, and
writes node.yaml, the certificate and the keys. An existing node.yaml and existing
data are kept. Start the node afterwards. A voter is promoted automatically once it
has caught up.

If a node of the plan returns at its address, --listen and --admin default to the pattern
of another voter's addresses.

If the join is interrupted, run it again with the same directory and token.

Exit codes: 0 joined, 1 rejected, 2 usage.

Examples:
  edgereel node join - --out /var/lib/edgereel < token.txt
  edgereel node join "$TOKEN" --admin 10.0.4.20:7444 && edgereel node --config node.yaml`
}

// Run redeems the join token and writes the node's files.
func (j *nodeJoin) Run(ctx context.Context, std *streams) error {
	t, claims, err := readTicket(std, j.Token)
	if err != nil {
		return err
	}
	if !claims.HasRole(token.RoleJoin) {
		return usage("this is a login token: create a join token with `edgereel cluster invite`")
	}
	host := keystore.Host{Folder: j.Out, Cluster: t.Cluster, Node: claims.Operator, Listen: j.Listen, Admin: j.Admin, LastIndex: rebuild.LastIndex}
	return withTicket(ctx, std, t, j.Within, func(ctx context.Context, h *admin.Client) error {
		cfg, err := host.Join(func(req *edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error) {
			return admin.Ask(ctx, h, (*client.NodeCaller).Join, req)
		})
		switch {
		case client.CodeOf(err) == "token_expired":
			return fmt.Errorf("the join token expired at %s: create another with `edgereel cluster invite`", timeOf(claims.Expires.UnixMilli()))
		case err != nil:
			return partly(err)
		}
		fmt.Fprintf(std.err, "This node listens on %s, and serves metrics on %s. To change that, edit addresses in node.yaml.\n", cfg.Addresses.Public, cfg.Addresses.Admin)
		if url := cfg.Storage.Archive.Target.URL; url != "" {
			fmt.Fprintf(std.err, "This node archives to %s. Give it access before you start it, or change storage.archive in node.yaml.\n", url)
		}
		if archive := cfg.Storage.Archive.Folder; archive != "" {
			fmt.Fprintf(std.err, "This node archives to %s. Mount that directory before you start the node, or change storage.archive in node.yaml.\n", archive)
		}
		if cfg.Backup.Enabled() {
			fmt.Fprintf(std.err, "This node backs up to %s. Give it access before you start it, and check the paths under backup.target in node.yaml.\n", cfg.Backup.Target.URL)
		}
		if a := cfg.Analytics; a.URL != "" {
			fmt.Fprintf(std.err, "This node gets reports from %s. Copy the report secret to %s.\n", a.URL, a.SecretFile)
		}
		if j.JSON {
			return printJSON(std.out, nodeJoinReport{1, cfg.Cluster, cfg.Node, cfg.HasRole(config.RoleVoter), host.Config()})
		}
		_, err = fmt.Fprintf(std.out, "%s belongs to cluster %s. Start it: edgereel node --config %s\n", cfg.Node, cfg.Cluster, host.Config())
		return err
	})
}
