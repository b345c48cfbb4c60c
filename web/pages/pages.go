// Package pages serves the play page and the console from files embedded in the
// binary.
//
// A content security policy lets the pages run only their own scripts and connect only
// to the cluster's nodes. The files in dist are built from the web directory and
// committed.
package pages

import (
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzhttp"
)

//go:embed dist
var files embed.FS

// RegionMap tells a client where the nodes are. It is public, at /nodes.json.
type RegionMap struct {
	Cluster string `json:"cluster"`
	Nodes   []Node `json:"nodes"`
	// Dev is true if the pages may request demo players from /dev/.
	Dev bool `json:"dev,omitempty"`
	// ServedBy is the role of the node that serves the map, and with it the pages.
	ServedBy Role `json:"servedBy,omitempty"`
}

// Role says whether the console may trust a node with an administrator's token. It trusts only
// [Voter], so a missing role is safe.
type Role string

// The roles of nodes.
const (
	Voter Role = "voter"
	Edge  Role = "edge"
)

// Node extends the Node type of the TypeScript client.
type Node struct {
	Name            string `json:"name"`
	Region          string `json:"region"`
	URL             string `json:"url"`
	StreamURL       string `json:"streamURL"`
	CertificateHash string `json:"certificateHash,omitempty"`
	Role            Role   `json:"role,omitempty"`
}

// workerPolicy is the content security policy of the web worker that replays rounds.
// Only this worker may compile WebAssembly, and it has no network access.
const workerPolicy = "default-src 'none'; script-src 'wasm-unsafe-eval'"

// Handler serves the pages of a cluster.
func Handler(m RegionMap) http.Handler {
	mux, policy := m.playFiles(), m.policy(nil)
	mux.Handle("GET /{$}", file("play.html", policy))
	mux.Handle("GET /console", file("console.html", policy))
	mux.Handle(SignInRoute, signIn(policy))
	mux.Handle("GET /console/{$}", http.RedirectHandler("/console", http.StatusMovedPermanently))
	mux.Handle("GET /console.js", file("console.js", policy))
	mux.Handle("GET /console.css", file("console.css", policy))
	return gzhttp.GzipHandler(mux)
}

// playFiles serves what the play page loads.
func (m RegionMap) playFiles() *http.ServeMux {
	mux, policy := http.NewServeMux(), m.policy(nil)
	mux.Handle("GET /worker.js", file("worker.js", workerPolicy))
	for _, name := range []string{"play.js", "play.css", "icon.svg", "licences.txt"} {
		mux.Handle("GET /"+name, file(name, policy))
	}
	mux.HandleFunc("GET /nodes.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-cache")
		w.Header().Set("Access-Control-Allow-Origin", "*")
		_ = json.NewEncoder(w).Encode(m) // fails only if the browser disconnected
	})
	return mux
}

// policy is the content security policy of the pages.
func (m RegionMap) policy(frameOrigins []string) string {
	return "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; " + m.originRules(frameOrigins)
}

// originRules returns the directives for who may frame a page and where it may connect.
func (m RegionMap) originRules(frameOrigins []string) string {
	origins := []string{"'self'"}
	for _, n := range m.Nodes {
		for _, text := range []string{n.URL, n.StreamURL} {
			if u, err := url.Parse(text); err == nil && u.Host != "" {
				origins = append(origins, u.Scheme+"://"+u.Host)
			}
		}
	}
	slices.Sort(origins)
	connections := "connect-src " + strings.Join(slices.Compact(origins), " ")
	if slices.Contains(frameOrigins, AnyOrigin) {
		return connections // in frame-ancestors, * would not match an app's scheme, such as capacitor:
	}
	return "frame-ancestors " + cmp.Or(strings.Join(frameOrigins, " "), "'none'") + "; " + connections
}

func file(name, policy string) http.Handler { return embedded(name).withPolicy(policy) }

type embeddedFile struct {
	name   string
	digest [sha256.Size]byte
}

func embedded(name string) embeddedFile { return embeddedFile{name, sha256.Sum256(readEmbedded(name))} }

func readEmbedded(name string) []byte {
	content, err := files.ReadFile("dist/" + name)
	if err != nil {
		panic("pages: " + err.Error()) // the file is embedded at compile time
	}
	return content
}

func protect(h http.Header, policy string) {
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
}

func (f embeddedFile) withPolicy(policy string) http.Handler {
	tag := fmt.Sprintf(`W/"%.12x"`, sha256.Sum256(append(f.digest[:], policy...)))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		protect(h, policy)
		h.Set("Cache-Control", "no-cache")
		h.Set("Etag", tag)
		http.ServeFileFS(w, r, files, "dist/"+f.name)
	})
}
