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
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/openapi"
	"github.com/edgereel/edgereel/internal/signing"
)

const openAPIFile = "../internal/openapi/openapi.json"

// openAPI is the document with its schemas, which are changed to reject undocumented fields.
type openAPI struct {
	root    any
	schemas map[string]*jsonschema.Schema
}

var loadOpenAPI = sync.OnceValues(func() (*openAPI, error) {
	text, err := os.ReadFile(openAPIFile)
	if err != nil {
		return nil, err
	}
	text = bytes.ReplaceAll(text, []byte(`"properties": {`), []byte(`"additionalProperties": false, "properties": {`))
	doc, compiler := &openAPI{schemas: map[string]*jsonschema.Schema{}}, jsonschema.NewCompiler()
	compiler.DefaultDraft(jsonschema.Draft4)
	if doc.root, err = jsonschema.UnmarshalJSON(bytes.NewReader(text)); err != nil {
		return nil, err
	}
	if err := compiler.AddResource("urn:openapi", doc.root); err != nil {
		return nil, err
	}
	for name := range doc.at("components", "schemas") {
		ref := "#/components/schemas/" + name
		if doc.schemas[ref], err = compiler.Compile("urn:openapi" + ref); err != nil {
			return nil, err
		}
	}
	return doc, nil
})

// at returns the object at a path, or nil. It follows the references on the way there.
func (d *openAPI) at(path ...string) map[string]any {
	here, _ := d.root.(map[string]any)
	for _, key := range path {
		if ref, ok := here["$ref"].(string); ok {
			here = d.at(strings.Split(ref, "/")[1:]...)
		}
		here, _ = here[key].(map[string]any)
	}
	return here
}

// checkDocumented validates a response, if the document has its procedure. cluster.post
// calls it, so it also sees the errors that other tests provoke.
func checkDocumented(t *testing.T, path string, res *http.Response, body []byte) {
	t.Helper()
	doc, err := loadOpenAPI()
	must(t, err)
	if doc.at("paths", path) == nil {
		return
	}
	ref, ok := doc.at("paths", path, "post", "responses", fmt.Sprint(res.StatusCode), "content", res.Header.Get("Content-Type"), "schema")["$ref"].(string)
	if !ok {
		t.Fatalf("%s: status %d with %s is not documented", path, res.StatusCode, res.Header.Get("Content-Type"))
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(body))
	must(t, err)
	if err := doc.schemas[ref].Validate(value); err != nil {
		t.Errorf("%s returned %.500s\n%v\nIf the schema has changed, run tools/generate.sh.", path, body, err)
	}
}

// testOpenAPI calls every procedure with a request that it builds from the document.
func (c *cluster) testOpenAPI(t *testing.T) {
	c.checkOpenAPIServed(t)
	doc, err := loadOpenAPI()
	must(t, err)
	if name := doc.at("components", "securitySchemes", "signature")["name"]; name != signing.Header {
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
		public := forPlayers || slices.Contains(procedure.Roles, token.RoleOperator) || slices.Contains(procedure.Roles, token.RoleLaunch)
		if documented := doc.at("paths", procedure.Path) != nil; documented != public {
			t.Errorf("%s: documented %t, want %t; run tools/generate.sh", procedure.Path, documented, public)
		}
		fields := doc.at("paths", procedure.Path, "post", "requestBody", "content", "application/json", "schema", "properties")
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
