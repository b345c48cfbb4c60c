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

func walletOf(op operation) string {
	if request, ok := op.request.(interface{ GetWallet() string }); ok {
		return request.GetWallet()
	}
	return ""
}

// onDetour returns the node at which a call starts if its caller is on a detour, or else nil.
func (h *handle) onDetour(op operation) *node {
	if !h.c.cfg.Now().Before(h.detour.until) || h.detour.wallet != walletOf(op) {
		return nil
	}
	return h.bestOf(h.detour.nodes, func(n *node) bool { return !h.c.avoids(n.index) })
}

// bestOf returns the best usable node with one of the names, or nil. The leader saves forwarding.
func (h *handle) bestOf(names []string, usable func(*node) bool) *node {
	if len(names) == 0 {
		return nil
	}
	if n := h.leads; n != nil && slices.Contains(names, n.Name) && usable(n) && !h.c.avoids(n.index) {
		return n
	}
	for _, i := range h.c.order() {
		if n := h.c.nodes[i]; slices.Contains(names, n.Name) && usable(n) {
			return n
		}
	}
	return nil
}

// distantLeader returns the name of the caller's leader if it is beyond the regions of the nearest
// node and its standbys. If one of those is silent, all of them may be waiting for the leader's area.
func (h *handle) distantLeader() []string {
	if h.leads == nil || h.c.avoids(h.leads.index) {
		return nil
	}
	var nearer []string
	for _, i := range h.c.order() {
		region := h.c.nodes[i].Region
		if region == h.leads.Region {
			break
		}
		if !slices.Contains(nearer, region) {
			nearer = append(nearer, region)
		}
	}
	if len(nearer) <= standbys {
		return nil
	}
	return []string{h.leads.Name}
}

// noteDetour starts a detour if a call has ended at a node to which it was directed.
func (h *handle) noteDetour(op operation, p *progress) {
	if slices.Contains(p.directed, h.at.Name) {
		h.detour = detour{walletOf(op), p.directed, h.c.cfg.Now().Add(detourFor)}
	}
}
