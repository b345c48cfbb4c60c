package transport

import (
	"crypto/tls"
	"errors"
	"runtime"
	"time"
)

// publicHandshakeTimeout is how long a node, or a client that dials a Link, waits for a handshake.
// It is long because a handshake that is retried doubles the work of a busy node. An HTTP request
// waits less, so that its caller can try another node.
const publicHandshakeTimeout = 8 * time.Second

var errClientLeft = errors.New("the client gave up while its handshake was queued")

// handshakeQueue starts handshakes in the order of their arrival, and only as fast as the CPUs
// finish them. An endpoint has one for its public protocols, over both QUIC and TCP.
//
// Without it, a crowd's key exchanges fill the scheduler's queue for seconds. Open connections
// then look dead, and their clients add more handshakes. The order also matters: a client that
// hears nothing over QUIC tries TCP, and drops that attempt if its QUIC handshake finishes first.
type handshakeQueue chan struct{}

// handshakesPerCPU start in one pass through the scheduler's queue. They take about as long as the
// scheduler's time slice, so they get a fair share beside goroutines that compute.
const handshakesPerCPU = 16

func newHandshakeQueue() handshakeQueue {
	return make(handshakeQueue, handshakesPerCPU*runtime.GOMAXPROCS(0))
}

// probeQueue holds the latency probes of all clients in this process, such as those of a load test.
// It is shared because the CPUs are, and it is narrow, because a node cannot see that the clients'
// own handshakes delay their other calls.
var probeQueue = make(handshakeQueue, runtime.GOMAXPROCS(0))

// await blocks until it is the caller's turn. A place is held for one pass through the scheduler's
// queue, which includes the work of the preceding handshakes, and never across a network wait.
func (q handshakeQueue) await() {
	q <- struct{}{}
	runtime.Gosched()
	<-q
}

// admit waits for a client's turn. It fails if a TCP client has left, or the handshake's timeout has
// expired.
func (q handshakeQueue) admit(hello *tls.ClientHelloInfo, timeout time.Duration) error {
	start := time.Now()
	q.await()
	if time.Since(start) > timeout || closedByPeer(hello.Conn) {
		return errClientLeft
	}
	return nil
}
