package dev

import (
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/web/pages"
)

// localOrigins may frame the games of a brand that has set no origins.
var localOrigins = []string{"http://localhost:*", "http://127.0.0.1:*"}

// gamesOrigin returns the nodes' browser.games_url. It has a port of its own, so that a
// studio's code cannot read the console's credentials.
func (w *web) gamesOrigin() string { return "http://" + w.gamesListener.Addr().String() }

// serveGames acts as the load balancer in front of all nodes.
func (w *web) serveGames(m pages.RegionMap) {
	local := "frame-ancestors " + strings.Join(localOrigins, " ") + ";"
	allowLocal := strings.NewReplacer("frame-ancestors 'none';", local, "frame-ancestors 'self';", local)
	w.games.Handle("GET /", &httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.Host = w.gamesListener.Addr().String() },
		Transport: firstLiveNode{m.Nodes, w.toNode}, ErrorLog: log.New(io.Discard, "", 0),
		ModifyResponse: func(res *http.Response) error {
			policies := res.Header["Content-Security-Policy"]
			for i, policy := range policies {
				policies[i] = allowLocal.Replace(policy)
			}
			return nil
		},
	})
	w.games.Handle("GET /nodes.json", pages.Handler(w.proxyNodes(w.games, m, w.gamesOrigin())))
	w.work.Go(func() { _ = w.gamesServer.Serve(w.gamesListener) }) // Serve returns when close is called
}

// proxyNodes adds a proxy for each node's API to mux, and returns a map that points to them.
func (w *web) proxyNodes(mux *http.ServeMux, m pages.RegionMap, origin string) pages.RegionMap {
	m.Nodes = slices.Clone(m.Nodes)
	for i, n := range m.Nodes {
		prefix := "/nodes/" + n.Name
		toNode := http.StripPrefix(prefix, w.proxy(n.URL))
		mux.Handle("POST "+prefix+"/", toNode)
		mux.Handle("OPTIONS "+prefix+"/", toNode) // the node's CORS settings decide a preflight request
		m.Nodes[i].URL = origin + prefix
	}
	return m
}

// firstLiveNode sends a request without a body to each node until one responds.
type firstLiveNode struct {
	nodes     []pages.Node
	transport http.RoundTripper
}

func (f firstLiveNode) RoundTrip(r *http.Request) (res *http.Response, err error) {
	for _, n := range f.nodes {
		attempt := r.Clone(r.Context())
		attempt.URL.Scheme, attempt.URL.Host, _ = strings.Cut(n.URL, "://")
		if res, err = f.transport.RoundTrip(attempt); err == nil {
			break
		}
	}
	return res, err
}
