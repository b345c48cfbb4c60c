package analyticscmd

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// token reads the token again. It refuses one that sees less than the sinks expect, because
// their cursors would move past the other operators' events.
func (in *instance) token() (string, error) {
	text, err := in.readToken()
	if err != nil {
		return "", fmt.Errorf("read the token: %w", err)
	}
	claims, err := token.Peek(text)
	if err != nil {
		return "", fmt.Errorf("read the token: %w; set token to an auditor's token", err)
	}
	if !claims.AuditsCluster() && claims.Operator != in.cfg.Operator {
		return "", fmt.Errorf("the token is limited to operator %s; use an auditor's token for the whole cluster, or set operator: %[1]s", claims.Operator)
	}
	return text, nil
}

func (in *instance) readToken() (string, error) {
	if in.cfg.Token.IsSet() {
		return in.cfg.Token.Read()
	}
	file, err := clusterfile.Open(in.cfg.Cluster)
	if err != nil {
		return "", err
	}
	return file.OperatorToken, nil
}

// connect returns a new client for the voters, which the caller must close.
func (in *instance) connect(ctx context.Context) (*client.Client, error) {
	file, err := clusterfile.Open(in.cfg.Cluster)
	if err != nil {
		return nil, err
	}
	file.Nodes = slices.DeleteFunc(file.Nodes, func(n clusterfile.Node) bool { return n.Edge })
	cfg, err := file.ClientConfig()
	if err != nil {
		return nil, err
	}
	cfg.Stream = client.StreamOff
	return client.New(ctx, cfg)
}

// connectPipelines gives each pipeline a client of its own.
func (in *instance) connectPipelines(ctx context.Context) error {
	clients := make([]*client.Client, len(in.pipelines))
	var work errgroup.Group
	for i := range clients {
		work.Go(func() (err error) {
			clients[i], err = in.connect(ctx)
			return err
		})
	}
	err := work.Wait()
	for i, c := range clients {
		if c != nil {
			in.pipelines[i].Feed, in.closers = c.Feed(in.token), append(in.closers, c)
		}
	}
	return err
}
