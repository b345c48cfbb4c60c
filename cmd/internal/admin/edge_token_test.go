package admin_test

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/admin/admintest"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// signer is a member that knows which node is the edge, and signs tokens for it unless it is old.
type signer struct {
	*member
	edgereelv1connect.UnimplementedTrustServiceHandler

	old bool
}

func (s signer) Status(ctx context.Context, req *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	res, err := s.member.Status(ctx, req)
	for _, m := range res.GetMembers() {
		if m.GetNode() == "edge" {
			m.Roles = []string{"edge"}
		}
	}
	return res, err
}

func (s signer) Login(context.Context, *edgereelv1.LoginRequest) (*edgereelv1.LoginResponse, error) {
	if s.old {
		return nil, api.Refuse("unknown_field", "with_edge_token")
	}
	return &edgereelv1.LoginResponse{EdgeToken: "copy"}, nil
}

// edgeTap records the tokens that reach the edge.
type edgeTap struct {
	admintest.Nodes

	seen sync.Map
}

func (e *edgeTap) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Hostname() == "edge" {
		e.seen.Store(strings.TrimPrefix(req.Header.Get("Authorization"), "Bearer "), true)
	}
	return e.Nodes.RoundTrip(req)
}

func TestConnect_SendsEdgesOnlyTheirOwnToken(t *testing.T) {
	own := admintest.Token("admin")
	for name, test := range map[string]struct {
		old, want      string
		needsEveryNode bool
	}{
		"current voters":             {want: "copy"},
		"one current voter":          {old: "a b c", want: "copy"},
		"an upgrade":                 {want: "copy", needsEveryNode: true},
		"old voters":                 {old: "a b c x"},
		"an upgrade from old voters": {old: "a b c x", want: own, needsEveryNode: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			tap := &edgeTap{Nodes: admintest.Nodes{}}
			for node := range newMembers() {
				tap.Nodes[node] = signer{member: &member{name: node}, old: strings.Contains(test.old, node)}
			}
			var said strings.Builder
			file := &clusterfile.File{OperatorToken: own, Nodes: []clusterfile.Node{{Node: "a", API: "a:1"}}}
			c, err := admin.Connect(t.Context(), file, client.Config{HTTP: tap}, admin.Options{
				Scope: admin.AllNodes, NeedsEveryNode: test.needsEveryNode, Progress: &said,
				Identify: func(_ context.Context, address string) (string, error) { return strings.TrimSuffix(address, ":1"), nil },
			})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			if _, err := c.Client.Node("edge", own); err == nil {
				t.Errorf("%s: a call can fail over to the edge", name)
			}
			got := ""
			tap.seen.Range(func(token, _ any) bool { got += token.(string); return true })
			examined, warned := c.View().Status("edge") != nil, strings.Contains(said.String(), "the edges were not examined")
			if got != test.want || examined != (test.want != "") || warned == examined {
				t.Errorf("%s: the edge got %q, want %q; examined %t; the command says %q", name, got, test.want, examined, &said)
			}
		})
	}
}
