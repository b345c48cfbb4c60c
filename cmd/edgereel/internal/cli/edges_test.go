package cli

import (
	"encoding/base64"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

func TestOpen_KeepsAdminTokensFromEdges(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.NotFoundHandler()) // only its handshake is used
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	up := server.Listener.Addr().String()
	for name, test := range map[string]struct{ role, voter, want string }{
		"administrator":         {"admin", up, "voter"},
		"operator":              {"operator", up, "edge voter"},
		"no voter is reachable": {"admin", "no-port", "edge voter"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			encode, dir := base64.RawURLEncoding.EncodeToString, t.TempDir()
			flags := reachFlags{Cluster: filepath.Join(dir, "cluster.json")}
			if err := errors.Join(
				os.WriteFile(filepath.Join(dir, "ca.pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600),
				clusterfile.Write(flags.Cluster, &clusterfile.File{
					CA: "ca.pem", Nodes: []clusterfile.Node{{Node: "edge", API: up, Edge: true}, {Node: "voter", API: test.voter}},
					OperatorToken: encode([]byte(`{"alg":"EdDSA"}`)) + "." + encode([]byte(`{"exp":1,"roles":["`+test.role+`"]}`)) + ".AAAA",
				}),
			); err != nil {
				t.Fatal(err)
			}
			file, c, err := flags.open(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer closeClient(c)
			_, err = c.Node("edge", file.OperatorToken)
			if got := strings.Join(file.NodeNames(), " "); got != test.want || (err == nil) != strings.Contains(test.want, "edge") {
				t.Errorf("commands call %q, want %q; asking the client for the edge returned %v", got, test.want, err)
			}
		})
	}
}
