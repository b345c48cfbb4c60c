package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"golang.org/x/term"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// reachFlags are the flags of every command that connects to a cluster.
type reachFlags struct {
	Cluster string `help:"Cluster file or name (default: $$EDGEREEL_CLUSTER, or else the cluster of the last dev, login or use)." placeholder:"FILE" type:"path"`
	JSON    bool   `help:"Print JSON, see docs/cli-json.md."`
}

// dial connects to the cluster of a cluster file. Every command finds its nodes this way.
func dial(ctx context.Context, file *clusterfile.File, opts admin.Options) (*admin.Client, error) {
	cfg, err := file.ClientConfig()
	if err != nil {
		return nil, err
	}
	return dialWith(ctx, file, cfg, opts)
}

// dialWith is like dial, for a cluster file whose CAs and signing key are already in cfg.
func dialWith(ctx context.Context, file *clusterfile.File, cfg client.Config, opts admin.Options) (*admin.Client, error) {
	if err := confirmTarget(ctx, file); err != nil {
		return nil, err
	}
	return admin.Connect(ctx, file, notingChanges(ctx, cfg), opts)
}

// connect reads the cluster file, which must have an operator token, and connects to the cluster.
func (r reachFlags) connect(ctx context.Context, opts admin.Options) (*admin.Client, error) {
	file, err := clusterfile.Open(r.Cluster)
	if err == nil {
		err = needOperator(file)
	}
	if err != nil {
		return nil, err
	}
	return dial(ctx, file, opts)
}

// failingOver returns the options for a command whose calls fail over by themselves. Each call
// may use the whole --timeout.
func failingOver(ctx context.Context) admin.Options { return admin.Options{Budget: timeoutOf(ctx)} }

// openAsOperator is connect for the commands whose calls fail over by themselves.
func (r reachFlags) openAsOperator(ctx context.Context) (*clusterfile.File, *client.Client, error) {
	c, err := r.connect(ctx, failingOver(ctx))
	if err != nil {
		return nil, nil, err
	}
	return c.File, c.Client, nil
}

// open is like openAsOperator, but the cluster file needs no operator token.
func (r reachFlags) open(ctx context.Context) (*clusterfile.File, *client.Client, error) {
	file, err := clusterfile.Open(r.Cluster)
	if err != nil {
		return nil, nil, err
	}
	c, err := dial(ctx, file, failingOver(ctx))
	if err != nil {
		return nil, nil, err
	}
	return file, c.Client, nil
}

// closeClient closes a client after its last call. It ignores the error, which cannot
// affect the command's result.
func closeClient(c *client.Client) { _ = c.Close() }

// needOperator returns an error if the cluster file has no operator token.
func needOperator(file *clusterfile.File) error {
	if file.OperatorToken == "" {
		return fmt.Errorf("%s has no operator_token: use the operator's cluster file", file.Path)
	}
	return nil
}

// printJSON prints one value as one line.
func printJSON(out io.Writer, value any) error {
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return fmt.Errorf("print the result: %w", err)
	}
	return nil
}

// isTerminal reports whether w is a terminal.
func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
