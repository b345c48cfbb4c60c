package dev

import (
	"crypto/x509"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/edgereel/edgereel/web/pages"
)

// A studio's page comes from its own development server. Its browser therefore sends a CORS
// preflight request to the URL in the region map.
func TestWeb_PassesPreflightsToTheNode(t *testing.T) {
	const page = "http://localhost:5173"
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", r.Header.Get("Origin"))
		w.WriteHeader(http.StatusNoContent)
	}))
	defer node.Close()
	roots := x509.NewCertPool()
	roots.AddCert(node.Certificate())
	w, err := listenWeb(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	defer w.close()
	w.serve(pages.RegionMap{Nodes: []pages.Node{{Name: "eu-west-1", URL: node.URL}}}, roots, demo{}, nil)

	ask := func(method, url string) *httptest.ResponseRecorder {
		r, answer := httptest.NewRequestWithContext(t.Context(), method, url, nil), httptest.NewRecorder()
		r.Header.Set("Origin", page)
		r.Header.Set("Access-Control-Request-Method", http.MethodPost)
		w.server.Handler.ServeHTTP(answer, r)
		return answer
	}
	var m pages.RegionMap
	if err := json.NewDecoder(ask(http.MethodGet, w.origin()+"/nodes.json").Body).Decode(&m); err != nil {
		t.Fatal(err)
	}
	got := ask(http.MethodOptions, m.Nodes[0].URL+"/edgereel.v1.PlayerService/GetWallet")
	if allowed := got.Header().Get("Access-Control-Allow-Origin"); got.Code != http.StatusNoContent || allowed != page {
		t.Errorf("the preflight gets %d and allows %q, want 204 and %q", got.Code, allowed, page)
	}
}
