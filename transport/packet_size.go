package transport

import (
	"context"
	"crypto/rand"
	"net"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/edgereel/edgereel/internal/wait"
)

// packetBytes is the largest UDP payload. With IPv6 and UDP headers, it fills the smallest MTU that
// IPv6 allows, which is 1,280 bytes.
const packetBytes = 1280 - 40 - 8

// withSmallPackets limits a connection to packetBytes. quic-go would otherwise keep the largest size
// that a path has ever carried. After a route change it would lose all full packets, while its small
// ones kept the connection open.
func withSmallPackets(cfg *quic.Config) *quic.Config {
	cfg.InitialPacketSize, cfg.DisablePathMTUDiscovery = packetBytes, true
	return cfg
}

// A size probe is a UDP packet outside QUIC, because a QUIC handshake needs full packets. It has a
// kind, a random id and padding. The reply has no padding, so it is never larger than the probe. The
// kinds have their first two bits clear, which sets them apart from QUIC packets.
const (
	kindProbe, kindSmallReply, kindFullReply = 0x30, 0x31, 0x32

	probeIDBytes    = 16
	smallProbeBytes = 1 + probeIDBytes
	// A verdict takes up to probeRounds rounds, in which most small probes and no full one get a reply.
	probeRounds, enoughSmallReplies = 16, 12
	probePause, lastReplyWait       = 100 * time.Millisecond, time.Second
)

type probeReplies struct{ small, full atomic.Int32 }

// DropsFullPackets reports whether the path to a node carries small packets but not those of full
// size. It returns false if the node does not respond to either. The
// replies are not authenticated, so the result is only for diagnosis.
func (m *Mesh) DropsFullPackets(ctx context.Context, node string) bool {
	e := m.cfg.Endpoint
	_, at, err := m.resolve(ctx, node)
	if err != nil {
		return false
	}
	var id [probeIDBytes]byte
	_, _ = rand.Read(id[:])
	var replies probeReplies
	e.sizeProbes.Store(id, &replies)
	defer e.sizeProbes.Delete(id)
	probe := make([]byte, packetBytes)
	probe[0] = kindProbe
	copy(probe[1:], id[:])
	for round := range probeRounds {
		for _, to := range at {
			e.sendOutsideQUIC(probe, net.UDPAddrFromAddrPort(to))
			e.sendOutsideQUIC(probe[:smallProbeBytes], net.UDPAddrFromAddrPort(to))
		}
		pause := probePause
		if round == 0 || round == probeRounds-1 {
			pause = lastReplyWait
		}
		if !wait.For(ctx, pause) || replies.full.Load() > 0 || replies.small.Load() == 0 {
			return false
		}
	}
	return replies.small.Load() >= enoughSmallReplies
}

// sendOutsideQUIC treats an error as a lost packet.
func (e *Endpoint) sendOutsideQUIC(packet []byte, to net.Addr) { _, _ = e.quic.WriteTo(packet, to) }

// serveSizeProbes replies to probes and counts replies until the endpoint closes.
func (e *Endpoint) serveSizeProbes() {
	packet := make([]byte, packetBytes)
	for {
		size, from, err := e.quic.ReadNonQUICPacket(e.ctx, packet)
		if err != nil {
			return
		}
		if size < smallProbeBytes {
			continue
		}
		value, _ := e.sizeProbes.Load([probeIDBytes]byte(packet[1:smallProbeBytes]))
		replies, awaited := value.(*probeReplies)
		switch kind := packet[0]; {
		case kind == kindProbe:
			packet[0] = kindSmallReply
			if size == packetBytes {
				packet[0] = kindFullReply
			}
			e.sendOutsideQUIC(packet[:smallProbeBytes], from)
		case kind == kindSmallReply && awaited:
			replies.small.Add(1)
		case kind == kindFullReply && awaited:
			replies.full.Add(1)
		}
	}
}
