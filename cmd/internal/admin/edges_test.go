package admin_test

import (
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/admin/admintest"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/testkit/loopback"
)

func TestConnect_KeepsAdminTokensFromEdges(t *testing.T) {
	t.Parallel()
	const up = "127.0.0.1:7443"
	for name, test := range map[string]struct{ role, voter, want string }{
		"administrator":         {"admin", up, "voter"},
		"operator":              {"operator", up, "edge voter"},
		"no voter is reachable": {"admin", "no-port", "edge voter"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			loopback.Simulate(t, func(t *testing.T) {
				listener, err := loopback.Of(t).ListenTCP(up)
				if err != nil {
					t.Fatal(err)
				}
				server := &httptest.Server{Listener: listener, EnableHTTP2: true, Config: &http.Server{Handler: http.NotFoundHandler()}}
				server.StartTLS() // only its handshake is used
				defer server.Close()
				file := &clusterfile.File{
					Nodes: []clusterfile.Node{{Node: "edge", API: up, Edge: true}, {Node: "voter", API: test.voter}}, OperatorToken: admintest.Token(test.role),
				}
				roots := x509.NewCertPool()
				roots.AddCert(server.Certificate())
				c, err := admin.Connect(loopback.Context(t), file, client.Config{CA: roots}, admin.Options{})
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				_, err = c.Node("edge", file.OperatorToken)
				if got := names(c); got != test.want || (err == nil) != strings.Contains(test.want, "edge") {
					t.Errorf("commands call %q, want %q; asking the client for the edge returned %v", got, test.want, err)
				}
			})
		})
	}
}
