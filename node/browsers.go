package node

import (
	"net/http"
	"slices"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/internal/pages"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/transport"
)

// startBrowsers serves pages, API and play streams on the address of browsers, if there is one.
func (n *Node) startBrowsers(g *gateway.Gateway, calls http.Handler) error {
	if n.endpoints.browser == nil {
		return nil
	}
	mux := http.NewServeMux()
	mux.Handle("/", calls)
	mux.Handle("GET /", pages.Handler(regionMap(&n.cfg)))
	server, err := transport.ServeBrowsers(transport.BrowserConfig{
		Public: transport.PublicConfig{
			Endpoint: n.endpoints.browser, Listener: n.opts.Sockets.BrowserTCP, Handler: mux, MaxBodyBytes: n.cfg.Limits.MaxBodyBytes, Logger: n.log,
		},
		AllowsOrigin: g.AllowsOrigin, Serve: n.streams.ServeSession,
	})
	if err != nil {
		return err
	}
	n.onClose("address of browsers", func() error { return shutDown(server) })
	n.runEndpoint(n.endpoints.browser)
	return nil
}

// regionMap lists the nodes that browsers reach, this one first.
func regionMap(cfg *config.Config) pages.RegionMap {
	m := pages.RegionMap{Cluster: cfg.Cluster}
	for _, p := range cfg.Peers {
		node := pages.Node{Name: p.Node, Region: p.Region, URL: p.Browser, StreamURL: p.Browser + transport.WebTransportPath}
		switch {
		case p.Browser == "":
		case p.Node == cfg.Node:
			m.Nodes = slices.Insert(m.Nodes, 0, node)
		default:
			m.Nodes = append(m.Nodes, node)
		}
	}
	return m
}

// allowedOrigins are the configured ones and those of the nodes' own pages.
func allowedOrigins(cfg *config.Config) []string {
	origins := slices.Clone(cfg.CORS.AllowedOrigins)
	for _, node := range regionMap(cfg).Nodes {
		origins = append(origins, node.URL)
	}
	return origins
}

// openModule reads a module that players may have.
func (n *Node) openModule(text string) ([]byte, error) {
	digest, err := blobs.ParseDigest(text)
	if err != nil {
		return nil, api.Refuse("invalid", "%s", err)
	}
	open := n.cfg.Browser.OpenGames
	module, ok := n.releases.Game(digest).(*gamelogic.Module)
	if !ok || !slices.Contains(open, "*") && !slices.Contains(open, module.Manifest().ID) {
		return nil, api.Refuse("unknown_blob", "no module %s is open to players", digest)
	}
	return n.blobs.Read(digest)
}
