package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/connlimit"
	"github.com/edgereel/edgereel/transport/sockets"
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
	if len(voters) == len(file.Nodes) || !privileged {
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

// addEdges adds the members that the survey of the voters has left out, and fetches their status
// with a token that voters reject.
func (c *Client) addEdges(ctx context.Context) (err error) {
	voters, v := len(c.Nodes), c.View()
	for _, n := range c.File.Nodes {
		if n.Edge && !c.has(n.Node) {
			c.Nodes = append(c.Nodes, Node{Name: n.Node, Region: n.Region, API: n.API, Admin: n.Admin})
		}
	}
	c.addMembers(v.Names())
	cfg := c.cfg
	cfg.Nodes, cfg.ProbeWait = nil, reopenProbeWait
	for i := voters; i < len(c.Nodes); i++ {
		if n := &c.Nodes[i]; n.Callable() {
			n.Edge, cfg.Nodes = true, append(cfg.Nodes, client.Node{Name: n.Name, Region: n.Region, Address: n.API})
		}
	}
	if len(cfg.Nodes) == 0 {
		return nil
	}
	c.edgeToken, err = c.askEdgeToken(ctx)
	switch {
	case err == nil:
	case !c.opts.NeedsEveryNode:
		c.Nodes = c.Nodes[:voters]
		c.Tell("warning: the edges were not examined, because no voter has signed a token for them; under v0.8.0, use an auditor's token: %v", err)
		return nil
	case isFromOlderRelease(err):
		c.edgeToken = c.Token
	default:
		return fmt.Errorf("get a token for the edges: %w", err)
	}
	if c.edges, err = client.New(ctx, cfg); err != nil {
		return err
	}
	c.ask(ctx, cmp.Or(c.opts.StatusTimeout, StatusTimeout))
	c.checkNames()
	c.dropRevoked()
	return nil
}

// askEdgeToken tries every voter that has responded, because some may still run v0.8.0.
func (c *Client) askEdgeToken(ctx context.Context) (string, error) {
	failed := c.Responded()
	for _, status := range c.View() {
		caller, err := c.Node(status.GetNode(), c.Token)
		if err != nil {
			return "", err
		}
		res, err := caller.Login(ctx, &edgereelv1.LoginRequest{WithEdgeToken: true})
		if failed = err; err == nil {
			return res.GetEdgeToken(), nil
		}
	}
	return "", failed
}

// Node is [client.Client.Node], except that an edge gets the token for edges instead.
func (c *Client) Node(name, text string) (*client.NodeCaller, error) {
	if c.edges != nil && slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Edge && n.Name == name }) {
		return c.edges.Node(name, c.edgeToken)
	}
	return c.Client.Node(name, text)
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
			placed, _ := n.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{}) // without it, the status decides
			hosts = placed.GetPlacement().GetHosts()
		}
		return err
	})
	view := View{status}
	complete := len(hosts) > 0 || len(view.Shards()) == len(view.Heads())
	for i, n := range nodes {
		host := slices.ContainsFunc(hosts, func(h *edgereelv1.PlacementHost) bool { return h.GetNode() == n.Node })
		nodes[i].Edge = !host && !view.Votes(n.Node) && (complete || !slices.Contains(view.Member(n.Node).GetRoles(), "voter"))
	}
	return err
}
