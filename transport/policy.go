package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
)

// The protocols an endpoint tells apart by ALPN. Each has connections of its
// own, because congestion control and flow control are per connection.
const (
	ALPNRaft   = "edgereel-raft/1"
	ALPNGossip = "edgereel-gossip/1"
	ALPNRPC    = "edgereel-rpc/1"
	// ALPNTrunk carries the many small calls between nodes; see package trunk.
	ALPNTrunk = "edgereel-trunk/1"
	// ALPNBulk carries blobs in ranges, striped over several connections.
	ALPNBulk = "edgereel-bulk/1"
	ALPNH3   = "h3"
	// ALPNPlay is the players' framed stream; see package play.
	ALPNPlay = "edgereel-play/1"
)

// MeshALPNs returns the protocols used between nodes. All of them require mutual TLS.
func MeshALPNs() []string { return []string{ALPNRaft, ALPNGossip, ALPNRPC, ALPNTrunk, ALPNBulk} }

// PublicALPNs returns the protocols of players and operators, who have no
// certificates.
func PublicALPNs() []string { return []string{ALPNH3, ALPNPlay} }

func isMesh(alpn string) bool { return alpn != ALPNH3 && alpn != ALPNPlay }

// defaultRoles returns the roles that may dial each protocol. All others are rejected.
func defaultRoles() map[string][]Role {
	return map[string][]Role{
		ALPNRaft:   {RoleNode},
		ALPNGossip: {RoleNode},
		ALPNRPC:    {RoleNode, RoleOperator},
		ALPNTrunk:  {RoleNode},
		ALPNBulk:   {RoleNode},
	}
}

// serverTLS selects the TLS policy from the protocols that the client offers. If any
// of them is a mesh protocol, the mesh policy applies, so a peer cannot avoid client
// authentication by also offering h3.
func (e *Endpoint) serverTLS() *tls.Config {
	mesh, public := e.meshServerTLS(), e.publicTLS()
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		Time:       e.cfg.Now,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			for _, offered := range hello.SupportedProtos {
				if slices.Contains(MeshALPNs(), offered) {
					return mesh, nil
				}
			}
			if err := e.checkLimits(hello); err != nil {
				return nil, err
			}
			return public, e.admitHandshake(hello, publicHandshakeTimeout)
		},
	}
}

func (e *Endpoint) meshServerTLS() *tls.Config {
	protocols := slices.DeleteFunc(slices.Clone(e.cfg.Accept), func(a string) bool { return !isMesh(a) })
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             orNone(protocols),
		ClientAuth:             tls.RequireAnyClientCert,
		SessionTicketsDisabled: true, // no resumption: every connection presents its certificate
		Time:                   e.cfg.Now,
		GetCertificate:         e.certificate,
		VerifyConnection: func(state tls.ConnectionState) error {
			_, err := e.verifyPeer(state, x509.ExtKeyUsageClientAuth, e.cfg.Roles[state.NegotiatedProtocol])
			if err != nil {
				e.refusedPeers.Add(1)
				e.cfg.Logger.Warn("refused a mesh peer", "error", err)
			}
			if errors.Is(err, ErrRevoked) {
				return nil // finish the handshake, so that Endpoint.admit can reject the peer and tell it why
			}
			return err
		},
	}
}

// publicTLS returns the TLS configuration for the public protocols. It does not
// request a client certificate, because players have none.
func (e *Endpoint) publicTLS() *tls.Config {
	protocols := slices.DeleteFunc(slices.Clone(e.cfg.Accept), isMesh)
	return &tls.Config{
		MinVersion:     tls.VersionTLS13,
		NextProtos:     orNone(protocols),
		Time:           e.cfg.Now,
		GetCertificate: e.certificate,
	}
}

// orNone returns protocols, or a placeholder if the list is empty, because crypto/tls
// treats an empty list as "accept any protocol".
func orNone(protocols []string) []string {
	if len(protocols) == 0 {
		return []string{"edgereel-none"}
	}
	return protocols
}

func (e *Endpoint) clientTLS(alpn string, want Want) *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             []string{alpn},
		ServerName:             e.admission.Load().self().serverName(),
		SessionTicketsDisabled: true,
		Time:                   e.cfg.Now,
		// Nodes are known by SPIFFE id, not by host name: VerifyConnection
		// checks chain, cluster, role and name instead.
		InsecureSkipVerify: true, //nolint:gosec // verified above, more strictly
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &e.credentials.Load().leaf, nil
		},
		VerifyConnection: func(state tls.ConnectionState) error {
			// Other roles may dial the mesh, but the server must be a node.
			id, err := e.verifyPeer(state, x509.ExtKeyUsageServerAuth, []Role{RoleNode})
			if err != nil {
				return err
			}
			if err := want(id); err != nil {
				return &IdentityError{Peer: id, ALPN: alpn, Reason: "not the peer asked for", Err: err}
			}
			return nil
		},
	}
}

func (e *Endpoint) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	if e.cfg.BrowserCertificate != nil {
		return e.cfg.BrowserCertificate(), nil
	}
	return &e.credentials.Load().leaf, nil
}

func (e *Endpoint) verifyPeer(state tls.ConnectionState, usage x509.ExtKeyUsage, roles []Role) (Identity, error) {
	alpn := state.NegotiatedProtocol
	id, err := e.credentials.Load().verify(state.PeerCertificates, usage, e.cfg.Now())
	if err != nil {
		return Identity{}, &IdentityError{Peer: id, ALPN: alpn, Reason: "certificate is not trusted", Err: err}
	}
	if !slices.Contains(roles, id.Role) {
		return Identity{}, &IdentityError{Peer: id, ALPN: alpn, Reason: fmt.Sprintf("role %q is not admitted, only %v", id.Role, roles)}
	}
	return id, nil
}
