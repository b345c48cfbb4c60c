package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/devname"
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
tokens are secrets. OPERATOR_TOKEN is always limited to one brand, so an administrator's
file gives none, except in dev. The output unsets the variables that it cannot set.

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
	operatorToken := brandTokenOf(file)
	if operatorToken == "" && file.OperatorToken != "" {
		fmt.Fprintln(std.err, "note: OPERATOR_TOKEN is not set, because this file's token is not limited to one brand.\n"+
			"Get one with: edgereel cluster issue-token BRAND --role operator")
	}
	var player clusterfile.Player
	if len(file.Players) > 0 {
		player = file.Players[0]
	}
	var nodes []string
	for _, n := range file.Nodes {
		nodes = append(nodes, n.API)
	}
	for _, v := range []struct{ name, value string }{
		{"NODE", file.Nodes[0].API},
		{"ADMIN", file.Nodes[0].Admin},
		{"CA", file.CAFile()},
		{"OPERATOR_TOKEN", operatorToken},
		{"TOKEN", player.Token},
		{"WALLET", player.Wallet},
		{"NODES", strings.Join(nodes, " ")},
	} {
		if v.value == "" {
			fmt.Fprintf(std.out, "unset %s\n", v.name) // it may be left from another cluster
		} else {
			fmt.Fprintf(std.out, "export %s=%s\n", v.name, quoted(v.value))
		}
	}
	return nil
}

// brandTokenOf returns a token that may be handed to a brand, or "".
func brandTokenOf(file *clusterfile.File) string {
	if isBrandToken(file.OperatorToken) {
		return file.OperatorToken
	}
	if !devname.Is(file.Cluster()) {
		return ""
	}
	brand, err := clusterfile.Read(filepath.Join(filepath.Dir(file.Path), clusterfile.DevOperatorFile))
	if err != nil || brand.Cluster() != file.Cluster() || !isBrandToken(brand.OperatorToken) {
		return ""
	}
	return brand.OperatorToken
}

func isBrandToken(text string) bool {
	claims, err := token.Peek(text)
	reachesFurther := claims.HasRole(token.RoleAdmin) || claims.HasRole(token.RoleStudio)
	return err == nil && claims.Tenant() == token.TenantBrand && !reachesFurther
}

// quoted quotes text as a single word for a POSIX shell.
func quoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
