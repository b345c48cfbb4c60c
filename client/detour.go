package client

import (
	"slices"
	"time"
)

// detourFor is how long a caller stays in another area before it tries its nearest node again.
const detourFor = 30 * time.Second

// detour holds the nodes at which a caller's requests about one wallet succeed, while its nearest
// nodes are cut off from that wallet's area. It is no part of the client's ranking, because those
// nodes still serve the other callers.
type detour struct {
	// wallet is "" for requests that name none. They go to the brand's area.
	wallet string
	nodes  []string
	until  time.Time
}

func (d *detour) isFor(op operation) bool { return d != nil && d.wallet == walletOf(op) }

func walletOf(op operation) string {
	if request, ok := op.request.(interface{ GetWallet() string }); ok {
		return request.GetWallet()
	}
	return ""
}

// onDetour returns the node at which a call starts if its caller is on a detour, or else nil.
func (r *route) onDetour(op operation) *node {
	if !r.detour.isFor(op) || !r.c.cfg.Now().Before(r.detour.until) {
		return nil
	}
	return r.bestOf(r.detour.nodes, func(n *node) bool { return !r.c.avoids(n.index) })
}

// bestOf returns the best usable node with one of the names, or nil. The leader saves forwarding.
func (r *route) bestOf(names []string, usable func(*node) bool) *node {
	if len(names) == 0 {
		return nil
	}
	if n := r.leads; n != nil && slices.Contains(names, n.Name) && usable(n) && !r.c.avoids(n.index) {
		return n
	}
	for _, i := range r.c.order() {
		if n := r.c.nodes[i]; slices.Contains(names, n.Name) && usable(n) {
			return n
		}
	}
	return nil
}

// leadersElsewhere names the likely leaders to which a hedge should go first, because the silent
// node and its standbys may all be cut off from the leader's area. With few regions, the standbys
// cover them all and need no handshake.
func (r *route) leadersElsewhere(op operation) (names []string) {
	regions := map[string]bool{}
	for _, n := range r.c.nodes {
		regions[n.Region] = true
	}
	if len(regions) <= 1+standbys {
		return nil
	}
	for _, n := range append(r.c.likelyLeaders(walletOf(op)), r.leads) {
		if n != nil && n.Region != r.at.Region {
			names = append(names, n.Name)
		}
	}
	return names
}

// namesIn returns the nodes to which a redirect leads. If the client knows none of its names, they
// are strangers, and it leads to the node that last stood for them, if any.
func (c *Client) namesIn(redirect failure) (directed, strangers []string) {
	names := redirect.detail.GetNodes()
	if slices.ContainsFunc(names, func(name string) bool { return c.named(name) != nil }) {
		return names, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.aliases[names[0]]; n != nil {
		return []string{n.Name}, names
	}
	return nil, names
}

// noteAliases records that n has served a call that was directed to the strangers.
func (c *Client) noteAliases(strangers []string, n *node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.aliases == nil {
		c.aliases = map[string]*node{}
	}
	for _, name := range strangers {
		c.aliases[name] = n
	}
}

// noteDetour starts a detour if a call has ended at a node to which it was directed.
func (r *route) noteDetour(op operation, p *progress) {
	if p.strangers != nil {
		r.c.noteAliases(p.strangers, r.at)
	}
	if p.wasDirectedTo(r.at) {
		r.detour = &detour{walletOf(op), p.directed, r.c.cfg.Now().Add(detourFor)}
	}
}

// wasDirectedTo reports whether n is one of the nodes to which the call was directed.
func (p *progress) wasDirectedTo(n *node) bool { return slices.Contains(p.directed, n.Name) }

// blamed returns the nodes that have failed a call that n has completed. After a detour there are
// none, because they probably serve other areas well. A probe finds those that are down.
func (p *progress) blamed(n *node) []int {
	if p.wasDirectedTo(n) {
		return nil
	}
	return p.left
}
