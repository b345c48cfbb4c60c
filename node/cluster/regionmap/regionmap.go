// Package regionmap keeps the list of nodes that browsers may call. It starts from the peers
// in node.yaml, adds the voters that joined later, and drops revoked nodes.
//
// Pages send tokens to every listed URL. A URL is therefore accepted only from a voter, and
// over the mesh, which unlike gossip authenticates its source.
package regionmap

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/web/pages"
)

// Method is the mesh call that returns a node's URL for browsers as text, which may be empty.
const Method = "browser-url"

const (
	refreshEvery = 10 * time.Second
	askTimeout   = time.Second
)

// Of lists the peers that have a browser URL, starting with this node.
func Of(cfg *config.Config) pages.RegionMap {
	m := pages.RegionMap{Cluster: cfg.Cluster}
	for _, p := range cfg.Peers {
		switch {
		case p.Browser == "":
		case p.Node == cfg.Node:
			m.Nodes = slices.Insert(m.Nodes, 0, nodeAt(p.Node, p.Region, p.Browser))
		default:
			m.Nodes = append(m.Nodes, nodeAt(p.Node, p.Region, p.Browser))
		}
	}
	return m
}

func nodeAt(name, region, url string) pages.Node {
	return pages.Node{Name: name, Region: region, URL: url, StreamURL: url + transport.WebTransportPath}
}

// Watcher reports changes to the list. All fields are required.
type Watcher struct {
	Config  *config.Config
	Members func() []membership.Member
	IsVoter func(node string) bool
	Revoked func(node string) bool
	Mesh    meshcall.Mesh
	Changed func(pages.RegionMap)
}

// Initial returns the list that holds until Run reports a change.
func (w Watcher) Initial() pages.RegionMap { return w.withRoles(Of(w.Config)) }

func (w Watcher) withRoles(m pages.RegionMap) pages.RegionMap {
	m.ServedBy = w.roleOf(w.Config.Node)
	for i, n := range m.Nodes {
		m.Nodes[i].Role = w.roleOf(n.Name)
	}
	return m
}

// roleOf does not use gossip, in which an edge can call itself a voter.
func (w Watcher) roleOf(node string) pages.Role {
	if w.IsVoter(node) {
		return pages.Voter
	}
	return pages.Edge
}

// Run watches the cluster until ctx is done.
func (w Watcher) Run(ctx context.Context) {
	var last pages.RegionMap // the roles may have changed since Initial
	learned := map[string]pages.Node{}
	// The first pause only gives gossip time to start.
	for pause := time.Second; wait.For(ctx, pause); pause = refreshEvery {
		learned = w.learn(ctx, learned)
		next := Of(w.Config)
		for _, name := range slices.Sorted(maps.Keys(learned)) {
			next.Nodes = append(next.Nodes, learned[name])
		}
		next.Nodes = slices.DeleteFunc(next.Nodes, func(n pages.Node) bool { return n.URL == "" || w.Revoked(n.Name) })
		next = w.withRoles(next)
		if next.ServedBy != last.ServedBy || !slices.Equal(next.Nodes, last.Nodes) {
			last = next
			w.Changed(next)
		}
	}
}

// learn asks the voters whose URL is not configured. One that is down keeps its earlier URL.
func (w Watcher) learn(ctx context.Context, earlier map[string]pages.Node) map[string]pages.Node {
	learned := map[string]pages.Node{}
	for _, m := range w.Members() {
		if p, _ := w.Config.Peer(m.Node); p.Browser != "" || m.Self || !w.IsVoter(m.Node) {
			continue
		}
		learned[m.Node] = earlier[m.Node]
		if m.State != membership.StateAlive {
			continue
		}
		call, cancel := context.WithTimeout(ctx, askTimeout)
		if url, err := w.Mesh.Call(call, m.Node, Method, nil); err == nil {
			learned[m.Node] = nodeAt(m.Node, m.Region, string(url))
		}
		cancel()
	}
	return learned
}
