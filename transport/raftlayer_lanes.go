package transport

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// These methods let package raftnet spread a group's traffic over lanes. Lane 0 carries votes
// and heartbeats, the next groupLanes carry entries, and the rest belong to the lanePool.
const (
	groupLanes    = 16
	firstPoolLane = 1 + groupLanes
)

func (l *raftLayer) ownLane() int { return 1 + int(l.group%groupLanes) }

// Route reports whether a node is distant, and if so, whether this group's lane to it is
// connected. It starts connecting that lane, and does not block.
func (l *raftLayer) Route(node raft.ServerAddress) (distant, lane bool) {
	if !l.mesh.Distant(string(node), ALPNRaft) {
		return false, false
	}
	key := connKey{peer: string(node), alpn: ALPNRaft, lane: l.ownLane()}
	_, _ = l.mesh.cache.slot(key) // fails only if the mesh is closed
	return true, l.mesh.cache.live(key) != nil
}

// DialLane opens a stream on this group's lane.
func (l *raftLayer) DialLane(node raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return l.dial(context.Background(), node, l.ownLane(), timeout)
}

// DialPool waits for a lane of the node's pool and opens a stream on it. The caller calls release
// when it has written its request. Urgent callers go first.
func (l *raftLayer) DialPool(ctx context.Context, node raft.ServerAddress, urgent bool, timeout time.Duration) (conn net.Conn, release func(), err error) {
	pool := l.mesh.pool(string(node))
	lane, err := pool.acquire(ctx, urgent)
	if err != nil {
		return nil, nil, fmt.Errorf("wait for a connection to %s: %w", node, err)
	}
	release = sync.OnceFunc(func() { pool.release(lane) })
	conn, err = l.dial(ctx, node, firstPoolLane+lane, timeout)
	// A full link can drop a new lane's handshake, so the sender shares the first lane instead.
	if err != nil && lane > 0 && ctx.Err() == nil && pool.conn(0) != nil {
		conn, err = l.dial(ctx, node, firstPoolLane, timeout)
	}
	if err != nil {
		release()
	}
	return conn, release, err
}

func (m *Mesh) pool(node string) *lanePool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.pools[node] == nil {
		m.pools[node] = &lanePool{conn: func(lane int) *Conn {
			return m.cache.live(connKey{peer: node, alpn: ALPNRaft, lane: firstPoolLane + lane})
		}}
	}
	return m.pools[node]
}
