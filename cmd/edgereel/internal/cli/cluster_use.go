package cli

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// clusterUse is `edgereel cluster use`.
type clusterUse struct {
	Name string `arg:"" optional:"" help:"A cluster that you have logged in to."`
	JSON bool   `help:"Print JSON, see docs/cli-json.md."`
}

// useReport is the --json output of cluster use.
type useReport struct {
	Schema   int      `json:"schema"`
	Clusters []string `json:"clusters"`
	Chosen   string   `json:"chosen"` // the cluster that commands use by default; empty if it is none of these
}

// Help is shown by --help.
func (*clusterUse) Help() string {
	return `Lists the clusters that you have logged in to. With a name, it makes that cluster
the default until the next login, use or dev. --cluster and EDGEREEL_CLUSTER also
accept a name, and override the default.

Examples:
  edgereel cluster use
  edgereel cluster use staging`
}

// Run sets the default cluster if a name is given, and lists the clusters.
func (c *clusterUse) Run(ctx context.Context, std *streams) error {
	names, err := clusterfile.Names()
	if err != nil {
		return err
	}
	if c.Name != "" && !slices.Contains(names, c.Name) {
		return fmt.Errorf("%q is not one of your clusters %q: add it with `edgereel cluster login`", c.Name, names)
	}
	files := map[string]string{}
	for _, name := range names {
		path, err := clusterfile.Named(name)
		if err == nil && name == c.Name {
			if err = choose(std, path); err == nil {
				noteChange(ctx)
			}
		}
		if err != nil {
			return err
		}
		files[path] = name
	}
	found, _ := clusterfile.Find("") // an error means that there is no default
	report := useReport{1, notNil(names), files[found]}
	if c.JSON {
		return printJSON(std.out, report)
	}
	if len(names) == 0 {
		fmt.Fprintln(std.out, "No cluster yet: `edgereel cluster login` adds one.")
	}
	for _, name := range names {
		mark := " "
		if name == report.Chosen {
			mark = "*"
		}
		fmt.Fprintln(std.out, mark, name)
	}
	return nil
}

func choose(std *streams, path string) error {
	if other := os.Getenv(clusterfile.EnvName); other != "" {
		fmt.Fprintf(std.err, "%s=%s overrides the default cluster in this shell: unset it, or pass --cluster.\n", clusterfile.EnvName, other)
	}
	return clusterfile.Remember(path)
}
