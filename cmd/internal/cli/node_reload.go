package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
	"github.com/edgereel/edgereel/node/config"
)

// nodeReload is `edgereel node reload`.
type nodeReload struct {
	Config string `help:"Configuration of the running node." required:"" placeholder:"FILE" type:"path"`
	DryRun bool   `help:"Print the changes without applying them."`
	JSON   bool   `help:"Print JSON, see docs/cli-json.md."`
}

// reloadReport is the --json output of node reload.
type reloadReport struct {
	Schema  int             `json:"schema"`
	Applied bool            `json:"applied"`
	Changes []config.Change `json:"changes"`
}

func (*nodeReload) Help() string {
	return `Makes the node on this host reload its certificates and node.yaml, as SIGHUP does.
The node applies either all changed settings or none. docs/reference/node-yaml.md lists the
settings that can change without a restart.

Exit codes: 0 applied, 1 rejected, 2 usage.

Examples:
  edgereel node reload --config node.yaml --dry-run
  edgereel node reload --config node.yaml`
}

// Run asks the node to reload and prints the changed settings.
func (c *nodeReload) Run(ctx context.Context, std *streams) error {
	r, err := nodecmd.Reload(ctx, c.Config, c.DryRun)
	if errors.Is(err, nodecmd.ErrAnswerLost) && !c.DryRun {
		noteChange(ctx)
	}
	if err != nil {
		return err
	}
	if r.Refusal != "" {
		err = errors.New(r.Refusal)
	}
	if err == nil && !c.DryRun {
		noteChange(ctx)
	}
	if c.JSON {
		return errors.Join(err, printJSON(std.out, reloadReport{1, err == nil && !c.DryRun, notNil(r.Changes)}))
	}
	for _, change := range r.Changes {
		fmt.Fprintf(std.out, "%s: %s -> %s\n", change.Key, change.From, change.To)
	}
	if len(r.Changes) == 0 && err == nil {
		fmt.Fprintln(std.out, "No setting has changed.")
	}
	return err
}
