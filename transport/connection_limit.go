package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/transport/connlimit"
)

// ConnectionLimit decides whether a server accepts another connection.
type ConnectionLimit interface {
	// Admit must not block. If ok is true, the server calls release once, when the
	// connection has closed.
	Admit(peer net.Addr) (release func(), ok bool)
}

// A handshake that fails before its key exchange can carry only the number of a TLS alert.
const (
	// firstLimitAlert and the following unassigned numbers stand for connlimit.Named.
	firstLimitAlert = 240
	// alpnLimitAlerts is offered by QUIC clients that know those numbers, and is never selected.
	// Other clients get internal_error.
	alpnLimitAlerts = "edgereel-limits/1"
)

func alertFor(refusal error) (_ tls.AlertError, ok bool) {
	limit, _ := errors.AsType[connlimit.Error](refusal)
	i := slices.Index(connlimit.Named(), limit)
	return tls.AlertError(firstLimitAlert + i), i >= 0
}

// earlyLimit is a ConnectionLimit that can be asked without reserving a place.
type earlyLimit interface{ Check(peer net.Addr) error }

// RefuseEarly makes the handshakes of a public protocol fail before their key exchange while
// limit is reached. It has no effect unless limit has a method Check(peer net.Addr) error. The
// protocol's handler must still admit each connection.
func (e *Endpoint) RefuseEarly(alpn string, limit ConnectionLimit) {
	if early, ok := limit.(earlyLimit); ok {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.limits[alpn] = append(e.limits[alpn], early)
	}
}

// checkLimits applies the limits of the protocol that a QUIC handshake would select.
func (e *Endpoint) checkLimits(hello *tls.ClientHelloInfo) error {
	offers := func(alpn string) bool { return slices.Contains(hello.SupportedProtos, alpn) }
	selected := slices.IndexFunc(e.cfg.Accept, offers)
	if selected < 0 {
		return nil
	}
	e.mu.Lock()
	limits := e.limits[e.cfg.Accept[selected]]
	e.mu.Unlock()
	for _, limit := range limits {
		if err := limit.Check(hello.Conn.RemoteAddr()); err != nil {
			if alert, ok := alertFor(err); ok && offers(alpnLimitAlerts) {
				return alert
			}
			return err
		}
	}
	return nil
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
		slot, err := connlimit.Reserve(l.limit, conn.RemoteAddr(), func() { _ = conn.Close() })
		if err == nil {
			return &limitedConn{Conn: conn, slot: slot, release: sync.OnceFunc(slot.Release)}, nil
		}
		if alert, ok := alertFor(err); ok {
			sendAlert(conn, alert)
		}
		_ = conn.Close() // the client is refused even if it misses the alert
	}
}

// sendAlert writes a fatal alert record (RFC 8446, section 6). A new socket takes it at once.
func sendAlert(conn net.Conn, alert tls.AlertError) {
	const recordAlert, fatal = 21, 2
	_ = conn.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
	_, _ = conn.Write([]byte{recordAlert, 3, 3, 0, 2, fatal, byte(alert)})
}

type limitedConn struct {
	net.Conn

	slot    *connlimit.Slot
	release func()
}

// withTCPSlot is the ConnContext of an HTTPS server.
func withTCPSlot(ctx context.Context, conn net.Conn) context.Context {
	if limited, ok := conn.(*tls.Conn).NetConn().(*limitedConn); ok {
		return connlimit.WithSlot(ctx, limited.slot)
	}
	return ctx
}

func (c *limitedConn) Close() error {
	c.release()
	return c.Conn.Close()
}
