// Package openapi serves the OpenAPI document that tools/generate.sh writes.
package openapi

import (
	"crypto/sha256"
	_ "embed"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// Path is the document's URL path.
const Path = "/openapi.json"

//go:embed openapi.json
var document string

// Handler serves the document, with server as the base URL of its procedures. It passes
// all other requests to next.
func Handler(server string, next http.Handler) http.Handler {
	text := strings.Replace(document, `"url": "/"`, fmt.Sprintf(`"url": %q`, server), 1)
	etag := fmt.Sprintf(`"%x"`, sha256.Sum256([]byte(text)))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != Path || r.Method != http.MethodGet && r.Method != http.MethodHead {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Access-Control-Allow-Origin", "*") // lets hosted viewers load this public file
		w.Header().Set("Cache-Control", "no-cache")
		w.Header().Set("Etag", etag)
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(text))
	})
}
