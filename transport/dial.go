package transport

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/quic-go/quic-go"
)

// Dial connects to the node at host:port for one mesh protocol. want checks the node's
// identity. If no address responds, Dial fails after HandshakeTimeout.
//
// Dial returns only after the node has accepted this process. That takes an extra
// step, because in TLS 1.3 the client's handshake completes before the server has
// checked the client's certificate.
func (e *Endpoint) Dial(ctx context.Context, addr, alpn string, want Want) (*Conn, error) {
	if !isMesh(alpn) {
		return nil, fmt.Errorf("dial %s: %s is not a mesh protocol; use HTTPClient", addr, alpn)
	}
	at, err := e.dialer.resolve(ctx, addr)
	if err != nil {
		return nil, fmt.Errorf("dial %s: %w", addr, err)
	}
	return e.dialAt(ctx, addr, at, alpn, want)
}

// dialAt is Dial for an address that has been resolved.
func (e *Endpoint) dialAt(ctx context.Context, addr string, at []netip.AddrPort, alpn string, want Want) (_ *Conn, failed error) {
	if !e.start() {
		return nil, fmt.Errorf("dial %s: %w", addr, ErrClosed)
	}
	defer e.work.Done()
	// One timeout covers the handshake and the wait for acceptance, so the dial also
	// fails if the peer stalls between the two.
	ctx, cancel := context.WithTimeout(ctx, 2*e.cfg.HandshakeTimeout)
	defer cancel()
	defer context.AfterFunc(e.ctx, cancel)()

	admission := e.admission.Load()
	if err := admission.awaitVerified(ctx, alpn); err != nil {
		return nil, fmt.Errorf("dial %s for %s: %w", addr, alpn, err)
	}
	peers := make([]Identity, len(at))
	qc, winner, err := e.dialer.race(ctx, addr, at, func(ctx context.Context, i int, to net.Addr) (*quic.Conn, error) {
		return e.quic.Dial(ctx, to, e.clientTLS(alpn, func(id Identity) error { peers[i] = id; return want(id) }), e.dialConfig())
	})
	if err != nil {
		return nil, fmt.Errorf("dial %s for %s: %w", addr, alpn, err)
	}
	defer func() {
		if failed != nil && len(at) > 1 { // a copy of the node may have responded
			e.dialer.preferred.Store(addr, at[(winner+1)%len(at)])
		}
	}()
	process, err := awaitAccepted(ctx, qc)
	if err != nil {
		if closed, ok := errors.AsType[*quic.ApplicationError](err); ok && closed.Remote && closed.ErrorCode == codeRevoked && e.cfg.OnRevoked != nil {
			e.cfg.OnRevoked()
		}
		admission.refusedBy(peers[winner].Node, err)
		_ = qc.CloseWithError(codeDone, "")
		return nil, fmt.Errorf("dial %s for %s: peer did not accept the connection: %w", addr, alpn, explain(err))
	}
	conn, err := e.newConn(qc, x509.ExtKeyUsageServerAuth)
	if err != nil {
		_ = qc.CloseWithError(codeUntrusted, "identity refused")
		return nil, fmt.Errorf("dial %s for %s: %w", addr, alpn, err)
	}
	if err := admission.admit(ctx, conn, process.id); err != nil {
		return nil, fmt.Errorf("dial %s for %s: %w", addr, alpn, err)
	}
	conn.followKeyChanges()
	e.dialed.Add(1)
	return conn, nil
}

// explain wraps a quic-go error with its likely cause.
func explain(err error) error {
	var idle *quic.IdleTimeoutError
	var handshake *quic.HandshakeTimeoutError
	var alert *quic.TransportError
	switch {
	case errors.As(err, &idle), errors.As(err, &handshake), errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("no response from that address: %w", err)
	case errors.As(err, &alert) && alert.ErrorCode.IsCryptoError():
		if alert.Remote {
			return fmt.Errorf("peer refused this process's certificate or protocol: %w", err)
		}
		return err
	default:
		return err
	}
}
