package cli

import (
	"context"
	"crypto/x509"
	"slices"
	"sync"
	"sync/atomic"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/discovery"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/transport"
)

func isAdminToken(text string) bool {
	claims, err := token.Peek(text)
	return err == nil && claims.HasRole(token.RoleAdmin)
}

// nodesToCall returns the nodes that a command may send the file's tokens to. A compromised
// edge can reuse a token, so it gets an administrator's only if no voter is reachable.
func nodesToCall(ctx context.Context, file *clusterfile.File, roots *x509.CertPool) ([]clusterfile.Node, error) {
	voters := slices.DeleteFunc(slices.Clone(file.Nodes), func(n clusterfile.Node) bool { return n.Edge })
	if len(voters) == len(file.Nodes) || !isAdminToken(file.OperatorToken) && !isAdminToken(file.StudioToken) {
		return file.Nodes, nil
	}
	prober, err := transport.NewHTTPClient(transport.HTTPConfig{Roots: roots})
	if err != nil {
		return nil, err
	}
	defer func() { _ = prober.Close() }()
	ctx, cancel := context.WithTimeout(ctx, statusTime)
	defer cancel()
	var reachable atomic.Bool
	var probes sync.WaitGroup
	for _, voter := range voters {
		probes.Go(func() {
			if _, err := prober.Probe(ctx, voter.API); err == nil {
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

// markEdges marks the nodes that cannot vote. An edge can lie about its roles, so these count
// only if the responding node does not know the voters of every shard.
func (h *changer) markEdges(ctx context.Context, nodes []clusterfile.Node) error {
	if !isAdminToken(h.file.OperatorToken) {
		return nil
	}
	var hosts []*edgereelv1.PlacementHost
	var status *edgereelv1.StatusResponse
	err := h.step(ctx, func(n *client.NodeCaller) (err error) {
		if status, err = n.Status(ctx); err == nil {
			placed, _ := n.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{}) // v0.2.0 has no placement
			hosts = placed.GetPlacement().GetHosts()
		}
		return err
	})
	if client.CodeOf(err) == "wrong_role" { // v0.2.0 gives its status only to auditors
		h.tell("warning: this token cannot read which nodes are edges, so commands may send it to one; run `edgereel cluster login` again after the upgrade")
		return nil
	}
	view := discovery.View{status}
	complete := len(hosts) > 0 || len(view.Shards()) == len(view.Heads())
	for i, n := range nodes {
		host := slices.ContainsFunc(hosts, func(h *edgereelv1.PlacementHost) bool { return h.GetNode() == n.Node })
		nodes[i].Edge = !host && !view.Votes(n.Node) && (complete || !slices.Contains(view.Member(n.Node).GetRoles(), "voter"))
	}
	return err
}
