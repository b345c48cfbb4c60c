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

	"github.com/edgereel/edgereel/api"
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
			dir := t.TempDir()
			flags := reachFlags{Cluster: filepath.Join(dir, "cluster.json")}
			if err := errors.Join(
				os.WriteFile(filepath.Join(dir, "ca.pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600),
				clusterfile.Write(flags.Cluster, &clusterfile.File{
					CA: "ca.pem", Nodes: []clusterfile.Node{{Node: "edge", API: up, Edge: true}, {Node: "voter", API: test.voter}},
					OperatorToken: unsignedToken(test.role),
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

func unsignedToken(role string) string {
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(`{"alg":"EdDSA"}`)) + "." + encode([]byte(`{"exp":1,"roles":["`+role+`"]}`)) + ".AAAA"
}

func TestMarkEdges_LetsAnAdministratorLogInToV020(t *testing.T) {
	old := &slowNode{statusErr: api.Refuse("wrong_role", "the token has no role auditor")}
	nodes := []clusterfile.Node{{Node: "a"}, {Node: "edge"}}
	said := old.says(t, func(h *changer) error {
		h.file.OperatorToken = unsignedToken("admin")
		return h.markEdges(t.Context(), nodes)
	})
	if nodes[0].Edge || !strings.Contains(said, "edgereel cluster login") {
		t.Errorf("the nodes are %v, and the warning is %q", nodes, said)
	}
}
