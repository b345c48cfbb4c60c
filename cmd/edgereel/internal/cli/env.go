package cli

import (
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// clusterEnv is `edgereel cluster env`.
type clusterEnv struct {
	Cluster string `help:"The cluster's file; default is $$EDGEREEL_CLUSTER, then the last dev's." placeholder:"FILE" type:"path"`
}

// Help is shown by --help.
func (*clusterEnv) Help() string {
	return `Prints shell variables for curl and scripts: NODE and ADMIN (host:port of the first node), CA, and
as far as the cluster's file has them OPERATOR_TOKEN, and TOKEN and WALLET of its first player.
The tokens are secrets.

Examples:
  eval "$(edgereel cluster env)"
  curl --cacert "$CA" -H "Authorization: Bearer $TOKEN" -H 'Content-Type: application/json' \
    -d '{}' "https://$NODE/edgereel.v1.PlayerService/ListGames"`
}

// Run prints the variables.
func (c *clusterEnv) Run(std *streams) error {
	file, err := clusterfile.Open(c.Cluster)
	if err != nil {
		return err
	}
	variables := [][2]string{{"NODE", file.Nodes[0].API}, {"ADMIN", file.Nodes[0].Admin}, {"CA", file.CAFile()}, {"OPERATOR_TOKEN", file.OperatorToken}}
	if len(file.Players) > 0 {
		variables = append(variables, [2]string{"TOKEN", file.Players[0].Token}, [2]string{"WALLET", file.Players[0].Wallet})
	}
	for _, v := range variables {
		if v[1] != "" {
			fmt.Fprintf(std.out, "export %s=%s\n", v[0], quoted(v[1]))
		}
	}
	return nil
}

// quoted gives a text as one word of a POSIX shell, whatever is in it.
func quoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
