package transport

import (
	"context"
	"slices"
	"sync"
)

// transferConnections is the default number of lanes for transfers. More would be faster under
// loss, but would take more of a narrow link away from Raft.
const transferConnections = 4

// transferLanes spreads the streams of large transfers over a few lanes to each peer. A series
// of small transfers stays on one, and so needs only one handshake and one slow start.
type transferLanes struct {
	mesh  *Mesh
	alpn  string
	count int

	mu sync.Mutex
	// streams counts the open streams on each peer's lanes, from lane 1.
	streams map[string][]int
}

func newTransferLanes(mesh *Mesh, alpn string, count int) *transferLanes {
	return &transferLanes{mesh: mesh, alpn: alpn, count: count, streams: map[string][]int{}}
}

// open opens a stream on the least busy lane to a node. The caller must close it.
func (l *transferLanes) open(ctx context.Context, node string) (stream *Stream, err error) {
	lane, release := l.acquire(node)
	conn, err := l.mesh.Lane(ctx, node, l.alpn, lane)
	if err == nil {
		stream, err = conn.OpenStream(ctx)
	}
	if err != nil {
		release()
		return nil, err
	}
	stream.onClose = release
	return stream, nil
}

func (l *transferLanes) acquire(node string) (lane int, release func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.streams[node] == nil {
		l.streams[node] = make([]int, l.count)
	}
	streams := l.streams[node]
	i := slices.Index(streams, slices.Min(streams))
	streams[i]++
	return i + 1, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		streams[i]--
	}
}
