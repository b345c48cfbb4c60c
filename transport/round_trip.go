package transport

import (
	"time"

	"github.com/quic-go/quic-go"
)

// assumedRTT is the round trip that quic-go reports until it has measured one. On a path of more
// than twice this length, it retransmits the handshake, which then yields no measurement.
const assumedRTT = 100 * time.Millisecond

// hasRTT reports whether the round-trip times in s are measurements. The packet count covers
// a path whose round trip really is that long.
func hasRTT(s quic.ConnectionStats) bool {
	const handshakePackets = 20
	return s.MinRTT != assumedRTT || s.MeanDeviation > 0 || s.PacketsReceived > handshakePackets
}

// timedConn is a client's connection. The duration of its handshake, which takes at least one
// round trip, stands in for the round-trip times until QUIC has measured them.
type timedConn struct {
	*quic.Conn

	handshake time.Duration
}

func (c *timedConn) minRTT() time.Duration {
	if s := c.ConnectionStats(); hasRTT(s) {
		return s.MinRTT
	}
	return c.handshake
}

func (c *timedConn) smoothedRTT() time.Duration {
	if s := c.ConnectionStats(); hasRTT(s) {
		return s.SmoothedRTT
	}
	return c.handshake
}
