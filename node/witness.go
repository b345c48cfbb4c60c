package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/transport"
)

// methodTestify is the mesh call by which voters find out that a leader's process has
// ended (PROTOCOL 25).
const methodTestify = "testify"

// witness is what this node's replicas know of other nodes' processes.
type witness struct {
	mesh *transport.Mesh
	rpc  *transport.RPC
}

var _ consensus.Witness = witness{}

func (w witness) Gone(node string) time.Time { return w.mesh.Gone(node) }

func (w witness) Testify(ctx context.Context, node string, shard uint32, question []byte) ([]byte, error) {
	return w.rpc.Call(ctx, node, methodTestify, append(binary.BigEndian.AppendUint32(nil, shard), question...))
}

func (n *Node) serveTestify(ctx context.Context, body []byte) ([]byte, error) {
	if len(body) < 4 {
		return nil, errors.New("the question is cut off")
	}
	r := n.replicas[binary.BigEndian.Uint32(body)]
	if r == nil {
		return nil, fmt.Errorf("no replica of shard %d", binary.BigEndian.Uint32(body))
	}
	return r.group.Testify(ctx, body[4:])
}

// peerGone passes evidence of the end of a node's process on.
func (n *Node) peerGone(node string) {
	if groups := n.groups.Load(); groups != nil {
		for _, g := range *groups {
			g.Suspect(node)
		}
	}
}
