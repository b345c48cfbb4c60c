package cli

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// clusterRevoke is `edgereel cluster revoke`.
type clusterRevoke struct {
	trustFlags
	Kind     string `arg:"" help:"What to revoke: ${enum}." enum:"node,holder,token-key"`
	Name     string `arg:"" help:"Name of the node or holder, or id of the key."`
	Before   uint64 `help:"For a holder: revoke only tokens with a lower number." placeholder:"NUMBER"`
	Unlisted bool   `help:"For a holder: accept a name that the cluster has no record of, as for a token signed offline."`
	Tenant   string `help:"For a holder whose name several tenants use: brand, studio, cluster or all." placeholder:"TENANT"`
}

// revokeReport is the --json output of cluster revoke.
type revokeReport struct {
	Schema int                 `json:"schema"`
	Kind   string              `json:"kind"`
	Name   string              `json:"name"`
	Tokens []issuedTokenReport `json:"tokens"` // the holder's recorded tokens that were revoked
}

func (*clusterRevoke) Help() string {
	return `Every node that can reach a voter enforces the revocation within 10 s, including on
open connections.

  node       Removes the node as a voter and revokes its certificates and
             invitation. This is rejected if the other voters could not
             form a quorum. A voter has seen all keys, so rotate them.
  holder     Revokes and lists all tokens issued to the holder so far. The
             players' tokens that they issued are revoked too, but staff
             keep theirs. An unknown or ambiguous name is rejected;
             edgereel cluster tokens lists the names and their tenants.
  token-key  Revokes a former signing key and all tokens that it signed,
             including players' tokens.

The token that you use for this command is never revoked.

Exit codes: 0 revoked, 1 rejected or timed out (run it again), 2 usage.

Examples:
  edgereel cluster revoke node eu-west-edge-2
  edgereel cluster revoke holder ann --reason "laptop lost"
  edgereel cluster revoke holder acme/carla --reason "left the company"
  edgereel cluster revoke holder acme --tenant brand --before 17`
}

// Run sends the revocation.
func (c *clusterRevoke) Run(ctx context.Context, std *streams) error {
	if c.Before != 0 && c.Kind != "holder" {
		return usage("--before applies only to a holder's tokens")
	}
	if c.Unlisted && c.Kind != "holder" {
		return usage("--unlisted applies only to a holder")
	}
	if c.Tenant != "" && c.Kind != "holder" {
		return usage("--tenant applies only to a holder")
	}
	return c.with(ctx, std, func(ctx context.Context, h *admin.Client) error {
		req := &edgereelv1.RevokeRequest{BeforeNumber: c.Before, Unlisted: c.Unlisted, Tenant: c.Tenant, Person: c.Person, Reason: c.Reason}
		switch c.Kind {
		case "node":
			req.Node = c.Name
		case "holder":
			req.Holder = c.Name
		default:
			req.TokenKey = c.Name
		}
		res, err := admin.Ask(ctx, h, (*client.NodeCaller).Revoke, req)
		if err != nil {
			return partly(err)
		}
		tokens := tokenReports(res.GetTokens())
		if c.JSON {
			return printJSON(std.out, revokeReport{1, c.Kind, c.Name, tokens})
		}
		if _, err := fmt.Fprintf(std.out, "Revoked: %s %s.\n", c.Kind, c.Name); err != nil || len(tokens) == 0 {
			return err
		}
		return printTokens(std.out, tokens)
	})
}
