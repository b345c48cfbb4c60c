package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/term"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/discovery"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// reachFlags are the flags of every command that connects to a cluster.
type reachFlags struct {
	Cluster string `help:"Cluster file or name (default: $$EDGEREEL_CLUSTER, or else the cluster of the last dev, login or use)." placeholder:"FILE" type:"path"`
	JSON    bool   `help:"Print JSON, see docs/cli-json.md."`
}

// load reads the cluster file and returns it with a client configuration.
func (r reachFlags) load() (*clusterfile.File, client.Config, error) {
	file, err := clusterfile.Open(r.Cluster)
	if err != nil {
		return nil, client.Config{}, err
	}
	cfg, err := file.ClientConfig()
	return file, cfg, err
}

// open reads the cluster file and returns it with a client. Both are limited to
// [nodesToCall].
func (r reachFlags) open(ctx context.Context) (*clusterfile.File, *client.Client, error) {
	file, cfg, err := r.load()
	if err != nil {
		return nil, nil, err
	}
	if file.Nodes, err = nodesToCall(ctx, file, cfg.CA); err != nil {
		return nil, nil, err
	}
	cfg.Nodes = file.ClientNodes()
	c, err := newClient(ctx, cfg)
	if err != nil {
		return nil, nil, err
	}
	return file, c, nil
}

// openAsOperator is like open, but fails if the cluster file has no operator token.
func (r reachFlags) openAsOperator(ctx context.Context) (*clusterfile.File, *client.Client, error) {
	file, c, err := r.open(ctx)
	if err != nil {
		return nil, nil, err
	}
	if err := needOperator(file); err != nil {
		closeClient(c)
		return nil, nil, err
	}
	return file, c, nil
}

// discover finds the cluster's current members. The timeout applies to each node's
// response.
func (r reachFlags) discover(ctx context.Context, timeout time.Duration) (*discovery.Cluster, error) {
	file, err := clusterfile.Open(r.Cluster)
	if err != nil {
		return nil, err
	}
	if err := needOperator(file); err != nil {
		return nil, err
	}
	return discovery.Find(ctx, file, timeout)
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
