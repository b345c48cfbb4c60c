package cli

import (
	"context"
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/keystore"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
)

// clusterInvite is `edgereel cluster invite`.
type clusterInvite struct {
	trustFlags
	Node    string        `arg:"" help:"The node's name."`
	Region  string        `help:"Where it runs." required:"" placeholder:"REGION"`
	Role    string        `help:"A voter keeps wallets; an edge only serves players." required:"" enum:"voter,edge" placeholder:"ROLE"`
	Address string        `help:"Where players and nodes reach it." required:"" placeholder:"HOST:PORT"`
	Replace string        `help:"Revoke this voter once the new one votes." placeholder:"NODE"`
	For     time.Duration `help:"How long the token is good for, at most 15m." default:"15m" placeholder:"DURATION"`
}

// inviteReport is --json of cluster invite.
type inviteReport struct {
	Schema      int    `json:"schema"`
	Node        string `json:"node"`
	ExpiresAtMS int64  `json:"expires_at_ms"`
	Token       string `json:"token"`
}

// Help is shown by --help.
func (*clusterInvite) Help() string {
	return `Prints a join token for one host: edgereel node join redeems it there, once. Keep it as
a password, since a voter gets the cluster's keys.

Invite a name that the cluster knows after a lost disk, or when the node was down until its
certificate ended. Its earlier certificates end with the join.

Exit codes: 0 invited, 1 refused, 2 usage.

Examples:
  edgereel cluster invite sa-east-e1 --role edge --region sa-east --address 10.0.4.20:7443
  edgereel cluster invite eu-west-2 --role voter --region eu-west --address 10.0.1.11:7443 --replace eu-west-1`
}

// Run prints the token.
func (c *clusterInvite) Run(ctx context.Context, std *streams) error {
	if c.For < time.Second || c.For > keystore.InvitationLife {
		return usage("--for %s is not between 1s and 15m", c.For)
	}
	return c.with(ctx, std, func(ctx context.Context, h *changer) error {
		res, err := askAny(ctx, h, (*client.NodeCaller).Invite, &edgereelv1.InviteRequest{
			Invitation: &edgereelv1.Invitation{Node: c.Node, Region: c.Region, Role: c.Role, Address: c.Address, Replaces: c.Replace},
			TtlSeconds: uint32(c.For / time.Second), Person: c.Person, Reason: c.Reason,
		})
		if err != nil {
			return err
		}
		word, err := h.ticketWord(ctx, res.GetToken())
		if err != nil {
			return err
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
	Out    string        `help:"The node's folder." default:"." placeholder:"DIR" type:"path"`
	Listen string        `help:"Where to listen, if not at the token's address." placeholder:"HOST:PORT"`
	Admin  string        `help:"Where metrics are; default is the next port of loopback." placeholder:"HOST:PORT"`
	Within time.Duration `help:"Give up after this time." default:"2m" placeholder:"DURATION"`
	JSON   bool          `help:"Print JSON, see docs/cli-json.md."`
}

// nodeJoinReport is --json of node join.
type nodeJoinReport struct {
	Schema  int    `json:"schema"`
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	Votes   bool   `json:"votes"`
	Config  string `json:"config"` // the node's configuration
}

// Help is shown by --help.
func (*nodeJoin) Help() string {
	return `Makes this host's private key, redeems a token of edgereel cluster invite, and writes
node.yaml, certificate and keys. A node.yaml and data in the folder stay. Start the node
afterwards: a voter gets its votes by itself once it keeps up.

A join that broke off can be repeated in the same folder with the same token.

Exit codes: 0 joined, 1 refused, 2 usage.

Examples:
  edgereel node join - --out /var/lib/edgereel < token.txt
  edgereel node join "$TOKEN" --admin 10.0.4.20:7444 && edgereel node --config node.yaml`
}

// Run writes the folder.
func (j *nodeJoin) Run(ctx context.Context, std *streams) error {
	t, claims, err := readTicket(std, j.Token)
	if err != nil {
		return err
	}
	if !claims.HasRole(token.RoleJoin) {
		return usage("this is a login token: `edgereel cluster invite` makes a join token")
	}
	host := keystore.Host{Folder: j.Out, Cluster: t.Cluster, Node: claims.Operator, Listen: j.Listen, Admin: j.Admin, LastIndex: node.LastIndex}
	return withTicket(ctx, std, t, j.Within, func(ctx context.Context, h *changer) error {
		cfg, err := host.Join(func(req *edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error) {
			return askAny(ctx, h, (*client.NodeCaller).Join, req)
		})
		switch {
		case client.CodeOf(err) == "token_expired":
			return fmt.Errorf("the join token ended at %s: `edgereel cluster invite` makes another", timeOf(claims.Expires.UnixMilli()))
		case err != nil:
			return partly(err)
		}
		if archive := cfg.Storage.Archive.Folder; archive != "" {
			fmt.Fprintf(std.err, "This node archives to %s. Mount that directory before you start the node, or change storage.archive in node.yaml.\n", archive)
		}
		if j.JSON {
			return printJSON(std.out, nodeJoinReport{1, cfg.Cluster, cfg.Node, cfg.HasRole(config.RoleVoter), host.Config()})
		}
		_, err = fmt.Fprintf(std.out, "%s belongs to cluster %s. Start it: edgereel node --config %s\n", cfg.Node, cfg.Cluster, host.Config())
		return err
	})
}
