package consensus

import (
	"time"

	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/raftnet"
)

// heartbeats batches a node's heartbeats, unless a detour has to intercept them singly.
func (c *cluster) heartbeats(mesh *transport.Mesh) *raftnet.Heartbeats {
	if c.detour != nil {
		return nil
	}
	h := raftnet.NewHeartbeats(mesh.RaftLayer(raftnet.HeartbeatGroup), time.Second)
	c.t.Cleanup(func() { _ = h.Close() })
	return h
}
