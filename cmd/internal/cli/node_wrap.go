package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"

	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
)

// nodeWrap is `edgereel node wrap`.
type nodeWrap struct {
	Files            []string `arg:"" optional:"" name:"file" help:"Key files that are not listed in a node.yaml, such as the administrators' copies." type:"path"`
	Config           string   `help:"Configuration of the node." placeholder:"FILE" type:"path"`
	Age              string   `help:"Wrap with this age identity. It is created if it does not exist." placeholder:"FILE" type:"path"`
	Transit          string   `help:"Wrap with the transit engine of the OpenBao or Vault server at this address." placeholder:"URL"`
	TransitMount     string   `help:"Mount path of the transit engine (default transit)." placeholder:"PATH"`
	TransitKey       string   `help:"Name of the transit key." placeholder:"NAME"`
	TransitTokenFile string   `help:"File with a token that may encrypt and decrypt with the transit key." placeholder:"FILE" type:"path"`
	TransitCAFile    string   `name:"transit-ca-file" help:"CA certificate with which to verify the transit server." placeholder:"FILE" type:"path"`
	Plain            bool     `help:"Store the keys unencrypted, before a rollback to a version that cannot read wrapped keys."`
	JSON             bool     `help:"Print JSON, see docs/cli-json.md."`
}

// wrapReport is the --json output of node wrap.
type wrapReport struct {
	Schema    int                  `json:"schema"`
	OK        bool                 `json:"ok"`       // true if every provider can unwrap the keys
	Replaced  int                  `json:"replaced"` // the number of files that were rewritten
	Files     []wrapFileReport     `json:"files"`
	Providers []wrapProviderReport `json:"providers"`
}

type wrapFileReport struct {
	File      string   `json:"file"`
	Providers []string `json:"providers"` // empty for an unencrypted file
}

type wrapProviderReport struct {
	Provider string `json:"provider"` // age or transit
	Where    string `json:"where"`    // the identity's file, or the URL of the key
	Up       bool   `json:"up"`
	Error    string `json:"error"` // why the provider cannot unwrap the keys, and how to fix that
}

func (*nodeWrap) Help() string {
	return `Shows which providers wrap (encrypt) each private key of a node, and whether each
provider can unwrap it now. With --age, --transit or both, it rewraps the keys with
exactly those providers; either one is then enough to unwrap them. No file is
replaced until every provider has been tested. Run it as the node's user. The node
can keep running.

An age identity stored next to the keys protects only backups that exclude it. See
docs/operate/members.md#wrapped-keys.

Exit codes: 0 all providers work, 1 rejected, 2 usage, 10 a provider cannot unwrap.

Examples:
  edgereel node wrap --config node.yaml
  edgereel node wrap --config node.yaml --age /etc/edgereel/wrap-key.txt
  edgereel node wrap --config node.yaml --transit https://vault.example:8200 --transit-key prod --transit-token-file token --transit-ca-file vault-ca.pem
  edgereel node wrap --plain prod/ca/ca-key.pem prod/keys/*.json`
}

// Run prints how each key file is wrapped (encrypted). If the flags ask for a
// different wrapping, it rewrites the files first.
func (n *nodeWrap) Run(ctx context.Context, std *streams) error {
	providers, err := n.providers()
	if err != nil {
		return err
	}
	report := wrapReport{Schema: 1, OK: true, Files: []wrapFileReport{}, Providers: []wrapProviderReport{}}
	paths, err := n.paths()
	if err == nil && (n.Plain || len(providers) > 0) {
		if report.Replaced, err = secretfile.Rewrap(ctx, paths, providers...); err == nil {
			paths, err = n.paths() // a running node may have created another key file
		}
	}
	if report.Replaced > 0 {
		noteChange(ctx)
	}
	if err == nil {
		err = report.add(secretfile.Probe(ctx, paths))
	}
	if err != nil && report.Replaced > 0 {
		return fmt.Errorf("%d files were already replaced, so keep the old providers and run this again: %w", report.Replaced, err)
	}
	if err != nil {
		return err
	}
	if n.JSON {
		err = printJSON(std.out, report)
	} else {
		err = report.print(std.out)
	}
	if err == nil && !report.OK {
		return errVerdict
	}
	return err
}

func (n *nodeWrap) providers() (providers []secretfile.Provider, _ error) {
	if n.Age != "" {
		providers = append(providers, secretfile.Age{Identity: n.Age})
	}
	transit := secretfile.Transit{Address: n.Transit, Mount: n.TransitMount, Key: n.TransitKey, TokenFile: n.TransitTokenFile, CAFile: n.TransitCAFile}
	if transit != (secretfile.Transit{}) {
		transit.Mount = cmp.Or(transit.Mount, "transit")
		if err := transit.Check(); err != nil {
			return nil, usage("%v; see edgereel node wrap --help", err)
		}
		providers = append(providers, transit)
	}
	if n.Plain && len(providers) > 0 {
		return nil, usage("--plain cannot be combined with --age or --transit")
	}
	return providers, nil
}

func (n *nodeWrap) paths() ([]string, error) {
	if n.Config == "" && len(n.Files) == 0 {
		return nil, usage("pass --config FILE, or one or more key files")
	}
	if n.Config == "" {
		return n.Files, nil
	}
	cfg, err := config.Read(n.Config)
	if err != nil {
		return nil, &failure{ExitUsage, err}
	}
	paths, err := cfg.SecretFiles()
	return append(paths, n.Files...), err
}

func (r *wrapReport) add(files []secretfile.File) error {
	for _, f := range files {
		if _, err := os.Stat(f.Path); err != nil {
			return fmt.Errorf("%w: restore the file, or correct its path", err)
		}
		if f.Err != nil {
			return f.Err
		}
		names := []string{}
		for _, a := range f.Answers {
			names = append(names, a.Provider.Name())
		}
		r.Files = append(r.Files, wrapFileReport{f.Path, names})
	}
	for _, a := range secretfile.ByProvider(files) {
		p := wrapProviderReport{Provider: a.Provider.Name(), Where: a.Provider.String(), Up: a.Err == nil}
		if a.Err != nil {
			r.OK, p.Error = false, a.Err.Error()
		}
		r.Providers = append(r.Providers, p)
	}
	return nil
}

func (r *wrapReport) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if r.Replaced > 0 {
		fmt.Fprint(table, "The files were rewritten. Earlier copies of them keep their old wrapping.\n\n")
	}
	fmt.Fprintln(table, "FILE\tWRAPPED BY")
	for _, f := range r.Files {
		fmt.Fprintf(table, "%s\t%s\n", f.File, cmp.Or(strings.Join(f.Providers, ", "), "nothing (unencrypted)"))
	}
	if len(r.Providers) > 0 {
		fmt.Fprintln(table, "\nPROVIDER\tWHERE\tUNWRAPS")
	}
	for _, p := range r.Providers {
		says := "yes"
		if !p.Up {
			says = "no: " + p.Error
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", p.Provider, p.Where, says)
	}
	return table.Flush()
}
