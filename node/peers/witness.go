package peers

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/transport"
)

// MethodTestify is the mesh call with which voters confirm that a leader's process has
// exited (PROTOCOL 25).
const MethodTestify = "testify"

// Witness lets replicas find out whether another node's process has exited.
type Witness struct {
	Mesh *transport.Mesh
	RPC  *transport.RPC
}

var _ consensus.Witness = Witness{}

// Gone implements [consensus.Witness].
func (w Witness) Gone(node string) time.Time { return w.Mesh.Gone(node) }

// RTT returns the current round trip to a node, if it is known.
func (w Witness) RTT(node string) (time.Duration, bool) { return w.Mesh.RTT(node) }

// Testify implements [consensus.Witness].
func (w Witness) Testify(ctx context.Context, node string, shard uint32, question []byte) ([]byte, error) {
	return w.RPC.Call(ctx, node, MethodTestify, append(binary.BigEndian.AppendUint32(nil, shard), question...))
}

// ServeTestify handles MethodTestify.
func ServeTestify(ctx context.Context, replicas *replica.Set, body []byte) ([]byte, error) {
	r, question, err := replicas.Route(body)
	if err != nil {
		return nil, err
	}
	return r.Group.Testify(ctx, question)
}
