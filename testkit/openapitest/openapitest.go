// Package openapitest checks real responses against the OpenAPI document.
package openapitest

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/edgereel/edgereel/api/openapi"
)

// Document is the OpenAPI document with its schemas, which are changed to reject undocumented fields.
type Document struct {
	root    any
	schemas map[string]*jsonschema.Schema
}

var load = sync.OnceValues(func() (_ *Document, err error) {
	served := httptest.NewRecorder()
	openapi.Handler("/", nil).ServeHTTP(served, httptest.NewRequestWithContext(context.Background(), http.MethodGet, openapi.Path, nil))
	text := bytes.ReplaceAll(served.Body.Bytes(), []byte(`"properties": {`), []byte(`"additionalProperties": false, "properties": {`))
	doc, compiler := &Document{schemas: map[string]*jsonschema.Schema{}}, jsonschema.NewCompiler()
	compiler.DefaultDraft(jsonschema.Draft4)
	if doc.root, err = jsonschema.UnmarshalJSON(bytes.NewReader(text)); err != nil {
		return nil, err
	}
	if err := compiler.AddResource("urn:openapi", doc.root); err != nil {
		return nil, err
	}
	for name := range doc.At("components", "schemas") {
		ref := "#/components/schemas/" + name
		if doc.schemas[ref], err = compiler.Compile("urn:openapi" + ref); err != nil {
			return nil, err
		}
	}
	return doc, nil
})

// Load returns the document that nodes serve.
func Load(t *testing.T) *Document {
	t.Helper()
	doc, err := load()
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// At returns the object at a path, or nil. It follows the references on the way there.
func (d *Document) At(path ...string) map[string]any {
	here, _ := d.root.(map[string]any)
	for _, key := range path {
		if ref, ok := here["$ref"].(string); ok {
			here = d.At(strings.Split(ref, "/")[1:]...)
		}
		here, _ = here[key].(map[string]any)
	}
	return here
}

// Check validates a response, if the document has its procedure.
func Check(t *testing.T, path string, res *http.Response, body []byte) {
	t.Helper()
	doc := Load(t)
	if doc.At("paths", path) == nil {
		return
	}
	ref, ok := doc.At("paths", path, "post", "responses", fmt.Sprint(res.StatusCode), "content", res.Header.Get("Content-Type"), "schema")["$ref"].(string)
	if !ok {
		t.Fatalf("%s: status %d with %s is not documented", path, res.StatusCode, res.Header.Get("Content-Type"))
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if err := doc.schemas[ref].Validate(value); err != nil {
		t.Errorf("%s returned %.500s\n%v\nIf the schema has changed, run tools/generate.sh.", path, body, err)
	}
}
