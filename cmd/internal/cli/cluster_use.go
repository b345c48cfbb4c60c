package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// clusterUse is `edgereel cluster use`.
type clusterUse struct {
	Name string `arg:"" optional:"" help:"A cluster that you have logged in to, or a cluster file."`
	JSON bool   `help:"Print JSON, see docs/cli-json.md."`
}

// useReport is the --json output of cluster use.
type useReport struct {
	Schema   int      `json:"schema"`
	Clusters []string `json:"clusters"`
	Chosen   string   `json:"chosen"` // the cluster that commands use by default; empty if it is none of these
}

func (*clusterUse) Help() string {
	return `Lists the clusters that you have logged in to. With a name or a cluster file, such as
the one that dev prints, it makes that cluster the default until the next login, use or
dev. --cluster and EDGEREEL_CLUSTER accept the same values, and override the default.

All terminals share the default. If you have a cluster that is not a sandbox and any
other cluster, a command that can change one accepts the default only in the terminal
that chose it with login or use. Scripts should set EDGEREEL_CLUSTER.

Examples:
  edgereel cluster use
  edgereel cluster use staging
  edgereel cluster use sandbox/cluster.json`
}

// Run sets the default cluster if a name is given, and lists the clusters.
func (c *clusterUse) Run(ctx context.Context, std *streams) error {
	names, err := clusterfile.Names()
	if err != nil {
		return err
	}
	if c.Name != "" {
		path, err := c.path(names)
		if err == nil {
			err = choose(std, path)
		}
		if err != nil {
			return err
		}
		noteChange(ctx)
	}
	files := map[string]string{}
	for _, name := range names {
		path, err := clusterfile.Named(name)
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
	if found != "" && report.Chosen == "" {
		fmt.Fprintln(std.out, "*", found)
	} else if len(names) == 0 {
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

// path returns the file of the cluster that the argument names.
func (c *clusterUse) path(names []string) (string, error) {
	if slices.Contains(names, c.Name) {
		return clusterfile.Named(c.Name)
	}
	_, err := clusterfile.Read(c.Name)
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable && filepath.Ext(c.Name) == "" {
		return "", fmt.Errorf("%q is not one of your clusters %q: add it with `edgereel cluster login`, or give the path of its cluster.json", c.Name, names)
	}
	return c.Name, err
}

func choose(std *streams, path string) error {
	if other := os.Getenv(clusterfile.EnvName); other != "" {
		fmt.Fprintf(std.err, "%s=%s overrides the default cluster in this shell: unset it, or pass --cluster.\n", clusterfile.EnvName, other)
	}
	return clusterfile.Choose(path)
}
