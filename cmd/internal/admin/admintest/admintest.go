// Package admintest serves fake nodes to an administration client, without a network.
package admintest

import (
	"context"
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// Nodes maps names to fake nodes, which may also implement PlacementService, TrustService and
// StaffService. A node's address is its name with the port 1. Calls to any other address get no response.
type Nodes map[string]edgereelv1connect.ClusterServiceHandler

// RoundTrip implements [client.HTTP].
func (all Nodes) RoundTrip(req *http.Request) (*http.Response, error) {
	node := all[req.URL.Hostname()]
	if node == nil {
		<-req.Context().Done()
		return nil, req.Context().Err()
	}
	server, response := connect.NewServer(api.Effects()), httptest.NewRecorder()
	edgereelv1connect.RegisterClusterServiceHandler(server, node)
	if placer, ok := node.(edgereelv1connect.PlacementServiceHandler); ok {
		edgereelv1connect.RegisterPlacementServiceHandler(server, placer)
	}
	if trust, ok := node.(edgereelv1connect.TrustServiceHandler); ok {
		edgereelv1connect.RegisterTrustServiceHandler(server, trust)
	}
	if staff, ok := node.(edgereelv1connect.StaffServiceHandler); ok {
		edgereelv1connect.RegisterStaffServiceHandler(server, staff)
	}
	api.Handler(server).ServeHTTP(response, req)
	return response.Result(), nil
}

// Probe implements [client.HTTP].
func (Nodes) Probe(context.Context, string) (time.Duration, error) { return time.Millisecond, nil }

// Close implements [client.HTTP].
func (Nodes) Close() error { return nil }

// Connect returns a client whose cluster file has a token with one role, and the nodes that
// listed names with spaces between them.
func (all Nodes) Connect(t *testing.T, role, listed string, opts admin.Options) *admin.Client {
	t.Helper()
	file := &clusterfile.File{OperatorToken: Token(role)}
	for name := range strings.FieldsSeq(listed) {
		file.Nodes = append(file.Nodes, clusterfile.Node{Node: name, API: name + ":1"})
	}
	if opts.Identify == nil {
		opts.Identify = func(_ context.Context, address string) (string, error) { return strings.TrimSuffix(address, ":1"), nil }
	}
	c, err := admin.Connect(t.Context(), file, client.Config{HTTP: all}, opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// Token returns an unsigned token with one role.
func Token(role string) string {
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(`{"alg":"EdDSA"}`)) + "." + encode([]byte(`{"exp":1,"roles":["`+role+`"]}`)) + ".AAAA"
}
