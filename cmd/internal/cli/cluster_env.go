package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// clusterEnv is `edgereel cluster env`.
type clusterEnv struct {
	Cluster string `help:"Cluster file or name (default: $$EDGEREEL_CLUSTER, or else the cluster of the last dev, login or use)." placeholder:"FILE" type:"path"`
}

func (*clusterEnv) Help() string {
	return `Prints shell variables for curl and scripts. NODE and ADMIN are the addresses of the
first node, and NODES lists the addresses of all nodes, separated by spaces.
CA is the path of the CA certificate. If the cluster file has them,
it also prints OPERATOR_TOKEN, and the TOKEN and WALLET of the first player. The
tokens are secrets. OPERATOR_TOKEN is the file's own token, which has every role after
cluster init or dev: never give that one to a brand. dev also writes operator.json, a
cluster file whose token has only the operator role. If the command fails, its output
unsets the variables.

Examples:
  eval "$(edgereel cluster env)"
  curl --cacert "$CA" -H "Authorization: Bearer $TOKEN" -H 'Content-Type: application/json' \
    -d '{}' "https://$NODE/edgereel.v1.PlayerService/ListGames"`
}

// Run prints the variables.
func (c *clusterEnv) Run(ctx context.Context, std *streams) error {
	file, err := clusterfile.Open(c.Cluster)
	if err == nil {
		err = confirmTarget(ctx, file)
	}
	if err != nil {
		// eval ignores the exit code, and would keep the variables of an earlier cluster.
		fmt.Fprintln(std.out, "unset NODE NODES ADMIN CA OPERATOR_TOKEN TOKEN WALLET; false")
		return err
	}
	variables := [][2]string{{"NODE", file.Nodes[0].API}, {"ADMIN", file.Nodes[0].Admin}, {"CA", file.CAFile()}, {"OPERATOR_TOKEN", file.OperatorToken}}
	if len(file.Players) > 0 {
		variables = append(variables, [2]string{"TOKEN", file.Players[0].Token}, [2]string{"WALLET", file.Players[0].Wallet})
	}
	var nodes []string
	for _, n := range file.Nodes {
		nodes = append(nodes, n.API)
	}
	variables = append(variables, [2]string{"NODES", strings.Join(nodes, " ")})
	for _, v := range variables {
		if v[1] != "" {
			fmt.Fprintf(std.out, "export %s=%s\n", v[0], quoted(v[1]))
		}
	}
	return nil
}

// quoted quotes text as a single word for a POSIX shell.
func quoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
