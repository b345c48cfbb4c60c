package telemetry

import (
	"net/netip"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/shards/health"
)

// linkMetrics have a series for each connected node.
type linkMetrics struct {
	roundTrip, loss, lossy, rate, copies, waiting, lookups, addresses, mtu *prometheus.GaugeVec

	mu    sync.Mutex
	peers map[string]bool
}

// create initializes the metrics and returns them for registration.
func (l *linkMetrics) create() []prometheus.Collector {
	l.roundTrip = gauge("link_round_trip_seconds", "Round-trip time to a connected node.", "peer")
	l.loss = gauge("link_loss_ratio", "Part of the packets to a connected node that were lost in the last two minutes. It is a lower bound.", "peer")
	l.lossy = gauge("link_lossy", "1 if the packet loss to a connected node is high, and not only in one short burst.", "peer")
	l.rate = gauge("link_sent_bytes_per_second", "Rate at which this node has sent to a connected node in the last 20 s.", "peer")
	l.copies = gauge("refused_copy", "1 if this node has refused a second process of a running voter in the last five minutes; absent otherwise.", "peer", "address")
	l.waiting = gauge("waiting_process", "1 while a process of a voter waits for a peer to admit it; absent otherwise. Both report it, but only the peer knows its address.", "voter", "peer", "address")
	l.lookups = gauge("lookup_failing", "1 while DNS lookups of a voter's host name or of this node's own fail; absent otherwise.", "host")
	l.addresses = gauge("lookup_address", "1 for each IP address that this node knows for a voter's host name or for its own.", "host", "ip")
	l.mtu = gauge("link_mtu_too_small", "1 while the path to a voter carries small packets but drops those of full size; absent otherwise.", "peer")
	return []prometheus.Collector{l.roundTrip, l.loss, l.lossy, l.rate, l.copies, l.waiting, l.lookups, l.addresses, l.mtu}
}

// Links sets the figures of this node's links, and removes those of nodes that are not listed.
func (m *Metrics) Links(links []*edgereelv1.MeshLink) {
	l := m.links
	l.mu.Lock()
	defer l.mu.Unlock()
	gone := l.peers
	l.peers = map[string]bool{}
	for _, link := range links {
		peer := link.GetPeer()
		l.peers[peer] = true
		delete(gone, peer)
		l.roundTrip.WithLabelValues(peer).Set(float64(link.GetRoundTripUs()) / 1e6)
		l.loss.WithLabelValues(peer).Set(health.LossRatio(link))
		l.lossy.WithLabelValues(peer).Set(oneIf(link.GetLossy()))
		l.rate.WithLabelValues(peer).Set(float64(link.GetSentBytesPerSecond()))
	}
	for peer := range gone {
		for _, g := range []*prometheus.GaugeVec{l.roundTrip, l.loss, l.lossy, l.rate} {
			g.DeleteLabelValues(peer)
		}
	}
}

// RefusedCopy sets whether a copy of a running voter has recently called from an address.
func (m *Metrics) RefusedCopy(peer, address string, recent bool) {
	raiseIf(recent, m.links.copies, peer, address)
}

// WaitingProcess sets whether a voter's process at an address waits for a peer to admit it.
func (m *Metrics) WaitingProcess(voter, peer, address string, waits bool) {
	raiseIf(waits, m.links.waiting, voter, peer, address)
}

// LookedUp sets the addresses of a host name, and whether its DNS lookups fail.
func (m *Metrics) LookedUp(host string, ips []netip.Addr, failing bool) {
	raiseIf(failing, m.links.lookups, host)
	m.links.addresses.DeletePartialMatch(prometheus.Labels{"host": host})
	for _, ip := range ips {
		raiseIf(true, m.links.addresses, host, ip.Unmap().String())
	}
}

// MTUTooSmall sets whether the path to a node drops packets of full size.
func (m *Metrics) MTUTooSmall(peer string, tooSmall bool) { raiseIf(tooSmall, m.links.mtu, peer) }

// raiseIf sets a series to 1, or removes it.
func raiseIf(raised bool, g *prometheus.GaugeVec, labels ...string) {
	if raised {
		g.WithLabelValues(labels...).Set(1)
	} else {
		g.DeleteLabelValues(labels...)
	}
}
