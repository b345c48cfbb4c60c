package admin

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/cluster/sockets"
	"github.com/edgereel/edgereel/internal/util/connlimit"
	"github.com/edgereel/edgereel/transport"
)

func hasRole(text, role string) bool {
	claims, err := token.Peek(text)
	return err == nil && claims.HasRole(role)
}

// nodesToCall returns the nodes that a command may send the file's tokens to. A compromised
// edge can reuse a token, so it gets an administrator's only if no voter is reachable.
func (c *Client) nodesToCall(ctx context.Context) ([]clusterfile.Node, error) {
	file := c.File
	voters := slices.DeleteFunc(slices.Clone(file.Nodes), func(n clusterfile.Node) bool { return n.Edge })
	privileged := hasRole(file.OperatorToken, token.RoleAdmin) || hasRole(file.StudioToken, token.RoleAdmin)
	if c.opts.Scope == AllNodes || len(voters) == len(file.Nodes) || !privileged {
		return file.Nodes, nil
	}
	prober, err := sockets.NewHTTPClient(ctx, transport.HTTPConfig{Roots: c.Roots})
	if err != nil {
		return nil, err
	}
	defer func() { _ = prober.Close() }()
	ctx, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	var reachable atomic.Bool
	var probes sync.WaitGroup
	for _, voter := range voters {
		probes.Go(func() {
			// A full voter is reachable. Otherwise an edge could obtain the token by filling the voters.
			if _, err := prober.Probe(ctx, voter.API); err == nil || errors.As(err, new(connlimit.Error)) {
				reachable.Store(true)
				cancel()
			}
		})
	}
	if probes.Wait(); reachable.Load() {
		return voters, nil
	}
	return file.Nodes, nil
}

// MarkEdges marks the nodes that cannot vote. An edge can lie about its roles, so these count
// only if the responding node does not know the voters of every shard.
func (c *Client) MarkEdges(ctx context.Context, nodes []clusterfile.Node) error {
	if !hasRole(c.Token, token.RoleAdmin) {
		return nil
	}
	var hosts []*edgereelv1.PlacementHost
	var status *edgereelv1.StatusResponse
	err := c.Step(ctx, func(n *client.NodeCaller) (err error) {
		if status, err = n.Status(ctx); err == nil {
			placed, _ := n.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{}) // v0.2.0 has no placement
			hosts = placed.GetPlacement().GetHosts()
		}
		return err
	})
	if client.CodeOf(err) == "wrong_role" { // v0.2.0 gives its status only to auditors
		c.Tell("warning: this token cannot read which nodes are edges, so commands may send it to one; run `edgereel cluster login` again after the upgrade")
		return nil
	}
	view := View{status}
	complete := len(hosts) > 0 || len(view.Shards()) == len(view.Heads())
	for i, n := range nodes {
		host := slices.ContainsFunc(hosts, func(h *edgereelv1.PlacementHost) bool { return h.GetNode() == n.Node })
		nodes[i].Edge = !host && !view.Votes(n.Node) && (complete || !slices.Contains(view.Member(n.Node).GetRoles(), "voter"))
	}
	return err
}
