package node

import (
	"net/http"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/edgereel/edgereel/api/openapi"
	"github.com/edgereel/edgereel/node/cluster/regionmap"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/releases/gamesite"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/web/pages"
)

// startBrowsers serves the pages, the API and play streams on browser.address, if it
// is set.
func (n *Node) startBrowsers(g *gateway.Gateway, calls http.Handler) error {
	if n.endpoints.browser == nil {
		return nil
	}
	mux := http.NewServeMux()
	mux.Handle("/", calls)
	site := n.startPages()
	mux.Handle("GET /", site)
	mux.Handle(pages.SignInRoute, site)
	n.endpoints.browser.RefuseEarly(transport.ALPNH3, g.StreamConnections()) // UDP carries only play streams here
	server, err := transport.ServeBrowsers(transport.BrowserConfig{
		Public: transport.PublicConfig{
			Endpoint: n.endpoints.browser, Listener: n.opts.Sockets.BrowserTCP, Handler: openapi.Handler("/", mux), MaxBodyBytes: n.cfg.Limits.MaxBodyBytes, Logger: n.log,
			Connections: g.HTTPConnections(),
		},
		AllowsOrigin: g.AllowsOrigin, Serve: n.streams.ServeSession,
	})
	if err != nil {
		return err
	}
	n.onClose("browser address", func() error { return shutDown(server) })
	n.runEndpoint(n.endpoints.browser)
	return nil
}

// startPages returns the handler of the pages, which follows the list of nodes.
func (n *Node) startPages() http.Handler {
	var current atomic.Pointer[http.Handler]
	update := func(m pages.RegionMap) {
		n.origins.setNodes(n.gateway, m)
		current.Store(new(n.newGameSite(m).Handler(pages.Handler(m))))
	}
	watcher := regionmap.Watcher{
		Config: &n.cfg, Members: n.gossip.Members, IsVoter: n.policy.IsVoter, Mesh: n.rpc, Changed: update,
		Revoked: func(node string) bool { return n.keys.View().Out(node) },
	}
	update(watcher.Initial())
	n.runUntilClose("list of nodes for browsers", watcher.Run)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { (*current.Load()).ServeHTTP(w, r) })
}

func (n *Node) newGameSite(m pages.RegionMap) *gamesite.Site {
	return &gamesite.Site{Browser: n.cfg.Browser, Nodes: m, Registry: n.registry.State, Blobs: n.blobs, Fetch: n.releases.Ensure, Log: n.log}
}

// origins holds the two sources of the origins that CORS allows.
type origins struct {
	mu                sync.Mutex
	configured, nodes []string
}

// configure allows the configured origins, the origin of games and the peers' browser URLs.
func (o *origins) configure(g *gateway.Gateway, cfg *config.Config) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.configured = slices.Concat(cfg.CORS.AllowedOrigins, urlsOf(regionmap.Of(cfg)))
	if cfg.Browser.GamesURL != "" {
		o.configured = append(o.configured, cfg.Browser.GamesURL)
	}
	g.SetOrigins(slices.Concat(o.configured, o.nodes))
}

func (o *origins) setNodes(g *gateway.Gateway, m pages.RegionMap) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.nodes = urlsOf(m)
	g.SetOrigins(slices.Concat(o.configured, o.nodes))
}

func urlsOf(m pages.RegionMap) (urls []string) {
	for _, node := range m.Nodes {
		urls = append(urls, node.URL)
	}
	return urls
}
