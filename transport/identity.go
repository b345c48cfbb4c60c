package transport

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/spiffe/go-spiffe/v2/spiffeid"
)

// Role determines which of the cluster's internal protocols a certificate's holder may
// use.
type Role string

const (
	// RoleNode is a member of the cluster. It may dial every mesh protocol that
	// EndpointConfig.Policy allows.
	RoleNode Role = "node"
	// RoleOperator is a person or tool that administers the cluster through RPCs.
	RoleOperator Role = "operator"
	// RoleChaos is a tool that injects faults. It may dial only the protocols for
	// which EndpointConfig.Roles lists it.
	RoleChaos Role = "chaos"
)

// trustDomainSuffix is appended to a cluster's name to form its SPIFFE trust domain,
// so that the domain cannot collide with a public DNS name.
const trustDomainSuffix = ".edgereel"

// Identity is a verified holder of a certificate. The zero value is a peer
// without a certificate (a player on h3).
type Identity struct {
	Cluster string // name of the cluster, the trust domain without ".edgereel"
	Region  string
	Node    string // unique in the cluster; for an operator the person or tool
	Role    Role
}

// URI returns the SPIFFE ID
// spiffe://<cluster>.edgereel/region/<r>/node/<n>/role/<role>. It fails if a part is
// empty or contains a character that SPIFFE forbids. The cluster may contain a-z, 0-9,
// dot, dash and underscore, and the other parts also A-Z.
func (id Identity) URI() (*url.URL, error) {
	domain, err := spiffeid.TrustDomainFromString(id.Cluster + trustDomainSuffix)
	if err != nil || id.Cluster == "" {
		return nil, fmt.Errorf("make trust domain of cluster %q: use a-z, 0-9, dot, dash or underscore", id.Cluster)
	}
	sid, err := spiffeid.FromSegments(domain,
		"region", id.Region, "node", id.Node, "role", string(id.Role))
	if err != nil {
		return nil, fmt.Errorf("make identity of region %q, node %q, role %q: %w", id.Region, id.Node, id.Role, err)
	}
	return sid.URL(), nil
}

// String returns the SPIFFE id, or a readable form of an identity that has none.
func (id Identity) String() string {
	if id == (Identity{}) {
		return "anonymous"
	}
	if uri, err := id.URI(); err == nil {
		return uri.String()
	}
	return fmt.Sprintf("invalid identity (cluster %q, region %q, node %q, role %q)", id.Cluster, id.Region, id.Node, id.Role)
}

// ParseIdentity reads an identity from its SPIFFE id.
func ParseIdentity(uri string) (Identity, error) {
	sid, err := spiffeid.FromString(uri)
	if err != nil {
		return Identity{}, fmt.Errorf("parse identity: %w", err)
	}
	cluster, ours := strings.CutSuffix(sid.TrustDomain().Name(), trustDomainSuffix)
	if !ours || cluster == "" {
		return Identity{}, fmt.Errorf("parse identity %q: trust domain does not end in %s", uri, trustDomainSuffix)
	}
	parts := strings.Split(strings.TrimPrefix(sid.Path(), "/"), "/")
	if len(parts) != 6 || parts[0] != "region" || parts[2] != "node" || parts[4] != "role" {
		return Identity{}, fmt.Errorf("parse identity %q: want /region/<r>/node/<n>/role/<role>", uri)
	}
	return Identity{Cluster: cluster, Region: parts[1], Node: parts[3], Role: Role(parts[5])}, nil
}

// certificateIdentity parses the identity in a certificate's URI subject alternative
// name. The certificate must have exactly one such name.
func certificateIdentity(cert *x509.Certificate) (Identity, error) {
	if len(cert.URIs) != 1 {
		return Identity{}, fmt.Errorf("certificate of %q has %d URI names, want exactly its SPIFFE id", cert.Subject.CommonName, len(cert.URIs))
	}
	return ParseIdentity(cert.URIs[0].String())
}

// IdentityError reports that a peer was rejected because of its identity. Peer is zero
// if the certificate contained no valid identity.
type IdentityError struct {
	Peer   Identity
	ALPN   string
	Reason string
	Err    error // cause, may be nil
}

func (e *IdentityError) Error() string {
	msg := fmt.Sprintf("refuse peer %s on %s: %s", e.Peer, e.ALPN, e.Reason)
	if e.Err != nil {
		msg += ": " + e.Err.Error()
	}
	return msg
}

func (e *IdentityError) Unwrap() error { return e.Err }

// Want checks that an identity is the peer that the dialer expects, and returns an
// error if it is not.
type Want func(Identity) error

// WantNode accepts only the node of that name.
func WantNode(name string) Want {
	return func(id Identity) error {
		if id.Node != name {
			return fmt.Errorf("this is node %q, want %q: check the address or the certificate", id.Node, name)
		}
		return nil
	}
}

// AnyNode accepts every node of the cluster. Use it to dial a node whose name is
// unknown, such as a gossip seed.
func AnyNode() Want { return func(Identity) error { return nil } }

var errNoCertificate = errors.New("no certificate presented")
