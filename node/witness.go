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

func serveTestify(ctx context.Context, replicas map[uint32]*replica, body []byte) ([]byte, error) {
	r, question, err := askedReplica(replicas, body)
	if err != nil {
		return nil, err
	}
	return r.group.Testify(ctx, question)
}

// askedReplica splits a call into the replica of the shard that it begins with, and the rest.
func askedReplica(replicas map[uint32]*replica, body []byte) (r *replica, question []byte, err error) {
	if len(body) < 4 {
		return nil, nil, errors.New("the question is cut off")
	}
	shard := binary.BigEndian.Uint32(body)
	if r = replicas[shard]; r == nil {
		return nil, nil, fmt.Errorf("no replica of shard %d", shard)
	}
	return r, body[4:], nil
}

// suspect tells the groups that a node's process has ended. They are nil until all are open.
func suspect(groups *[]*consensus.Group, node string) {
	if groups != nil {
		for _, g := range *groups {
			g.Suspect(node)
		}
	}
}
