package cli

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// clusterRevoke is `edgereel cluster revoke`.
type clusterRevoke struct {
	trustFlags
	Kind   string `arg:"" help:"What ends: ${enum}." enum:"node,holder,token-key"`
	Name   string `arg:"" help:"Its name or id."`
	Before uint64 `help:"Of a holder: keep the tokens from this number on." placeholder:"NUMBER"`
}

// revokeReport is --json of cluster revoke.
type revokeReport struct {
	Schema int    `json:"schema"`
	Kind   string `json:"kind"`
	Name   string `json:"name"`
}

// Help is shown by --help.
func (*clusterRevoke) Help() string {
	return `Every node that reaches a voter obeys within 10 s, on open connections too.

  node       Loses its votes, its certificates and its invitation. It is refused where
             the other voters would have no majority up. A voter knew all keys: rotate them.
  holder     Loses all tokens issued so far. Its players keep theirs.
  token-key  A former one: all tokens that it signed end, players' too.

The token that you call with is never ended.

Exit codes: 0 revoked, 1 refused or out of time (repeat it), 2 usage.

Examples:
  edgereel cluster revoke node eu-west-edge-2
  edgereel cluster revoke holder ann --reason "laptop lost"
  edgereel cluster revoke holder acme --before 17`
}

// Run revokes.
func (c *clusterRevoke) Run(ctx context.Context, std *streams) error {
	if c.Before != 0 && c.Kind != "holder" {
		return usage("--before is for a holder's tokens")
	}
	return c.with(ctx, std, func(ctx context.Context, h *changer) error {
		req := &edgereelv1.RevokeRequest{BeforeNumber: c.Before, Person: c.Person, Reason: c.Reason}
		switch c.Kind {
		case "node":
			req.Node = c.Name
		case "holder":
			req.Holder = c.Name
		default:
			req.TokenKey = c.Name
		}
		if _, err := askAny(ctx, h, (*client.NodeCaller).Revoke, req); err != nil {
			return partly(err)
		}
		if c.JSON {
			return printJSON(std.out, revokeReport{1, c.Kind, c.Name})
		}
		_, err := fmt.Fprintf(std.out, "Revoked: %s %s.\n", c.Kind, c.Name)
		return err
	})
}
