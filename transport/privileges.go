package transport

import (
	"crypto/x509"
	"slices"
)

// Certificates state privileges as organizational units.
const (
	unitVoter          = "voter"
	unitRestrictsEdges = "restricts edges"
)

// CertifiesVoter reports whether a certificate was issued with IssueConfig.Voter.
func CertifiesVoter(cert *x509.Certificate) bool {
	return slices.Contains(cert.Subject.OrganizationalUnit, unitVoter)
}

// RestrictsEdges reports whether a CA was created for a cluster that gives edges fewer
// rights than voters. It is false for a CA that v0.2.0 or earlier created.
func RestrictsEdges(ca *x509.Certificate) bool {
	return slices.Contains(ca.Subject.OrganizationalUnit, unitRestrictsEdges)
}

// CodeForbidden is the error code of a call that a policy denies.
const CodeForbidden = "forbidden"

// PeerPolicy decides what verified mesh peers may do. Its methods must not block.
type PeerPolicy interface {
	// Verified is called with the peer's certificate for every new mesh connection,
	// whichever side has dialed.
	Verified(peer Identity, cert *x509.Certificate)
	// AllowProtocol returns an error if the peer may not dial a protocol.
	// [Endpoint.SetCredentials] asks again for the open connections.
	AllowProtocol(peer Identity, alpn string) error
}

// enforcePolicy closes an inbound mesh connection that the policy forbids, and reports
// whether the connection may stay open.
func (c *Conn) enforcePolicy() bool {
	policy := c.endpoint.cfg.Policy
	if policy == nil || !isMesh(c.alpn) || c.usage != x509.ExtKeyUsageClientAuth {
		return true
	}
	err := policy.AllowProtocol(c.peer, c.alpn)
	if err != nil {
		c.endpoint.refusedPeers.Add(1)
		c.Close(codeUntrusted, err.Error())
	}
	return err == nil
}
