package transport

import (
	"net"
	"sync"
)

// ConnectionLimit decides whether a server accepts another connection.
type ConnectionLimit interface {
	// Admit must not block. If ok is true, the server calls release once, when the
	// connection has closed.
	Admit(peer net.Addr) (release func(), ok bool)
}

// limitedListener closes the connections over a limit before their TLS handshake.
type limitedListener struct {
	net.Listener

	limit ConnectionLimit
}

func (l limitedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if release, ok := l.limit.Admit(conn.RemoteAddr()); ok {
			return &limitedConn{Conn: conn, release: sync.OnceFunc(release)}, nil
		}
		_ = conn.Close() // nothing was read or written
	}
}

type limitedConn struct {
	net.Conn

	release func()
}

func (c *limitedConn) Close() error {
	c.release()
	return c.Conn.Close()
}
