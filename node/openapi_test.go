package node_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/openapi"
	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/testkit/openapitest"
)

const openAPIFile = "../api/openapi/openapi.json"

// testOpenAPI calls every procedure with a request that it builds from the document.
func (c *cluster) testOpenAPI(t *testing.T) {
	c.checkOpenAPIServed(t)
	doc := openapitest.Load(t)
	if name := doc.At("components", "securitySchemes", "signature")["name"]; name != signing.Header {
		t.Errorf("the signature's header is documented as %v", name)
	}
	p := c.newPlayer(t, "openapi", "eu-west", 10_000)
	values := map[string]any{
		"wallet": p.wallet, "player": p.name, "session": c.openSession(t, p, "harbor-lines", "k"), "game": "comet-spins", "key": "k2",
		"homeRegion": "eu-west", "ttlSeconds": "600", "person": "ann",
		"step": "1", "mode": "base", "stakeMinor": "100", "amountMinor": "5", "currency": "EUR", "reason": "test", "requestId": "r", "originalTransactionId": "o",
	}
	succeeded := 0
	for i, procedure := range api.Procedures() {
		forPlayers := slices.Contains(procedure.Roles, token.RolePlayer)
		forPages := slices.Contains(procedure.Roles, token.RoleLaunch) || slices.Contains(procedure.Roles, token.RoleRoundLink)
		public := forPlayers || forPages || slices.Contains(procedure.Roles, token.RoleOperator)
		public = public || strings.HasSuffix(procedure.Path, "/SetGame")
		if documented := doc.At("paths", procedure.Path) != nil; documented != public {
			t.Errorf("%s: documented %t, want %t; run tools/generate.sh", procedure.Path, documented, public)
		}
		fields := doc.At("paths", procedure.Path, "post", "requestBody", "content", "application/json", "schema", "properties")
		name, bearer := strings.TrimPrefix(procedure.Path, "/edgereel.v1."), c.operator
		if fields == nil || procedure.Access == api.Changes && fields["wallet"] == nil && fields["player"] == nil {
			continue // a stream, or a change that would affect other tests
		}
		if forPlayers {
			bearer = p.token
		}
		values["transactionId"] = fmt.Sprint("openapi-", i)
		request := map[string]any{}
		for field := range fields {
			request[field] = values[field] // null still checks that the node knows the name
		}
		body, err := json.Marshal(request)
		must(t, err)
		if res := c.post(t, c.tcp.Transport, i%3, name, "Bearer "+bearer, string(body)); res.status == http.StatusOK {
			succeeded++
		} else if res.detail.GetCode() == "unknown_field" {
			t.Errorf("%s has a documented field that the node rejects", name)
		}
	}
	if succeeded < 15 {
		t.Errorf("only %d calls succeeded", succeeded)
	}
}

func (c *cluster) checkOpenAPIServed(t *testing.T) {
	want, err := os.ReadFile(openAPIFile)
	must(t, err)
	for i := range c.configs {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+c.configs[i].Addresses.Public+openapi.Path, nil)
		must(t, err)
		res, err := c.tcp.Do(req)
		must(t, err)
		got, err := io.ReadAll(res.Body)
		must(t, res.Body.Close())
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("node %d serves %.100s, %v", i, got, err)
		}
	}
}
