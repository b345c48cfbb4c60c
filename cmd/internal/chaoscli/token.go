package chaoscli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node/seeds"
)

// longestToken is the maximum lifetime of a chaos token.
const longestToken = 24 * time.Hour

type tokenCommand struct {
	Operator string        `help:"The brand whose money the test players use. Defaults to the cluster file's." placeholder:"ID"`
	Keys     string        `required:"" help:"The token key file that the cluster's nodes use." placeholder:"FILE"`
	Cluster  string        `help:"The cluster file. Defaults to $$EDGEREEL_CLUSTER, then to the most recent dev cluster." placeholder:"FILE" type:"path"`
	For      time.Duration `help:"How long the token is valid, at most 24h." default:"1h"`
}

// Help implements kong.HelpProvider.
func (*tokenCommand) Help() string {
	return `Prints a short-lived token that allows fault injection. Only these tokens have the
chaos role, and issuing one requires the token keys. It can also read the whole ledger,
and make payments and issue tokens at its brand, so store it in a file that only you
can read. Outside a dev cluster, runs need a brand whose jurisdiction is TEST.

Example:

    edgereel-chaos token --operator gameday --keys prod/keys/tokens.json --for 2h > chaos.token`
}

func (c *tokenCommand) Run(ctx context.Context, std *streams) error {
	if c.For <= 0 || c.For > longestToken {
		return usage(fmt.Errorf("--for %s is not between 1s and %s", c.For, longestToken))
	}
	file, err := clusterfile.Open(c.Cluster)
	if err != nil {
		return usage(err)
	}
	keys, err := seeds.LoadTokens(c.Keys)
	if err != nil {
		return usage(err)
	}
	holder, err := token.Peek(file.OperatorToken)
	if err != nil {
		return usage(fmt.Errorf("%s has no valid operator token: %w", file.Path, err))
	}
	name, err := clusterName(ctx, file)
	if err != nil {
		return err
	}
	issuer, err := keys.Issuer(name, nil)
	if err != nil {
		return err
	}
	text, err := issuer.Operator(cmp.Or(c.Operator, holder.Operator), []string{token.RoleOperator, token.RoleAuditor, token.RoleStaffTokens, faults.Role}, c.For)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(std.out, text)
	return err
}

// clusterName returns the cluster name reported by the first node that responds.
func clusterName(ctx context.Context, file *clusterfile.File) (string, error) {
	cfg, err := file.ClientConfig()
	if err != nil {
		return "", err
	}
	c, err := client.New(ctx, cfg)
	if err != nil {
		return "", fmt.Errorf("reach the cluster: %w", err)
	}
	defer func() { _ = c.Close() }()
	var errs []error
	for _, n := range file.Nodes {
		node, err := c.Node(n.Node, file.OperatorToken)
		if err == nil {
			answer, asked := node.Status(ctx)
			if asked == nil {
				return answer.GetCluster(), nil
			}
			err = asked
		}
		errs = append(errs, err)
	}
	return "", fmt.Errorf("no node reported the cluster's name: %w", errors.Join(errs...))
}
