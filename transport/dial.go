package transport

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"

	"github.com/quic-go/quic-go"
)

// Dial connects to the node at host:port for one mesh protocol. want checks the node's
// identity. If the address does not respond, Dial fails after HandshakeTimeout.
//
// Dial returns only after the node has accepted this process. That takes an extra
// step, because in TLS 1.3 the client's handshake completes before the server has
// checked the client's certificate.
func (e *Endpoint) Dial(ctx context.Context, addr, alpn string, want Want) (*Conn, error) {
	if !isMesh(alpn) {
		return nil, fmt.Errorf("dial %s: %s is not a mesh protocol; use HTTPClient", addr, alpn)
	}
	udp, err := resolveUDP(ctx, e.cfg.LookupHost, addr)
	if err != nil {
		return nil, fmt.Errorf("dial %s: %w", addr, err)
	}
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
	var peer Identity
	qc, err := e.quic.Dial(ctx, udp, e.clientTLS(alpn, func(id Identity) error { peer = id; return want(id) }), e.dialConfig())
	if err != nil {
		return nil, fmt.Errorf("dial %s for %s: %w", addr, alpn, explain(err))
	}
	features, process, err := awaitAccepted(ctx, qc)
	if err != nil {
		if closed, ok := errors.AsType[*quic.ApplicationError](err); ok && closed.Remote && closed.ErrorCode == codeRevoked && e.cfg.OnRevoked != nil {
			e.cfg.OnRevoked()
		}
		admission.refusedBy(peer.Node, err)
		_ = qc.CloseWithError(codeDone, "")
		return nil, fmt.Errorf("dial %s for %s: peer did not accept the connection: %w", addr, alpn, explain(err))
	}
	conn, err := e.newConn(qc, x509.ExtKeyUsageServerAuth)
	if err != nil {
		_ = qc.CloseWithError(codeUntrusted, "identity refused")
		return nil, fmt.Errorf("dial %s for %s: %w", addr, alpn, err)
	}
	conn.features = features
	if err := admission.admit(ctx, conn, process.id); err != nil {
		return nil, fmt.Errorf("dial %s for %s: %w", addr, alpn, err)
	}
	conn.followKeyChanges()
	e.dialed.Add(1)
	return conn, nil
}

// resolveUDP resolves host:port. It skips the lookup if host is an IP address.
func resolveUDP(ctx context.Context, lookup func(context.Context, string) (netip.Addr, error), addr string) (*net.UDPAddr, error) {
	if ap, err := netip.ParseAddrPort(addr); err == nil {
		return net.UDPAddrFromAddrPort(ap), nil
	}
	host, portText, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("port %q is not a number: %w", portText, err)
	}
	ip, err := lookup(ctx, host)
	if err != nil {
		return nil, fmt.Errorf("look up %s: %w", host, err)
	}
	return net.UDPAddrFromAddrPort(netip.AddrPortFrom(ip, uint16(port))), nil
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
