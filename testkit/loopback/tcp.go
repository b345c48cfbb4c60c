package loopback

import (
	"bytes"
	"context"
	"net"
	"syscall"
	"time"
)

// bufferedWrites is how many writes a connection accepts before its peer must read.
const bufferedWrites = 1024

func tcpAddr(port uint16) net.Addr { return net.TCPAddrFromAddrPort(onLoopback(port)) }

type listener struct {
	network  *network
	port     uint16
	incoming chan net.Conn
	closed   chan struct{}
}

func (n *network) ListenTCP(address string) (net.Listener, error) {
	port, err := n.portOf(address)
	if err != nil {
		return nil, err
	}
	l := &listener{network: n, port: port, incoming: make(chan net.Conn), closed: make(chan struct{})}
	if _, taken := n.listeners.LoadOrStore(port, l); taken {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: l.Addr(), Err: syscall.EADDRINUSE}
	}
	return l, nil
}

func (l *listener) Addr() net.Addr { return tcpAddr(l.port) }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.incoming:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	if !l.network.listeners.CompareAndDelete(l.port, l) {
		return net.ErrClosed
	}
	close(l.closed)
	return nil
}

// DialContext returns once the listener has accepted the connection.
func (n *network) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	port, err := n.portOf(address)
	if err != nil {
		return nil, err
	}
	err = syscall.ECONNREFUSED
	if found, ok := n.listeners.Load(port); ok {
		l, from := found.(*listener), n.freePort()
		client, clientWire := net.Pipe()
		server, serverWire := net.Pipe()
		select {
		case l.incoming <- &conn{server, port, from}:
			go n.relay(clientWire, serverWire)
			go n.relay(serverWire, clientWire)
			return &conn{client, from, port}, nil
		case <-l.closed:
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: tcpAddr(port), Err: err}
}

// relay delays and buffers one direction of a connection. A bare net.Pipe would block
// if both ends wrote at once, as they do in TLS.
func (n *network) relay(from, to net.Conn) {
	type segment struct {
		data []byte
		due  time.Time
	}
	inFlight := make(chan segment, bufferedWrites)
	go func() {
		defer close(inFlight)
		for buffer := make([]byte, 32<<10); ; {
			size, err := from.Read(buffer)
			if err != nil {
				return
			}
			inFlight <- segment{bytes.Clone(buffer[:size]), time.Now().Add(delay)}
		}
	}()
	stop := context.AfterFunc(n.open, func() { _ = to.Close() })
	defer stop()
	for s := range inFlight {
		<-time.After(time.Until(s.due))
		_, _ = to.Write(s.data) // data for a closed peer is discarded
	}
	_ = to.Close()
}

// conn gives a pipe the addresses of a TCP connection.
type conn struct {
	net.Conn

	local, remote uint16
}

func (c *conn) LocalAddr() net.Addr  { return tcpAddr(c.local) }
func (c *conn) RemoteAddr() net.Addr { return tcpAddr(c.remote) }
