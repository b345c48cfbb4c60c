package access

import (
	"crypto/x509"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/transport"
)

// Policy knows which nodes are voters, and applies the table. It is safe for concurrent
// use.
type Policy struct {
	keys     *keystore.Store
	isMember func(node string) bool
	log      *slog.Logger
	warnings rate.Sometimes
	// certified maps the nodes that have presented a voter's certificate to that
	// certificate's generation.
	certified sync.Map
}

// NewPolicy returns a node's policy. isMember reports whether the configuration of a
// local Raft replica lists a node.
func NewPolicy(keys *keystore.Store, isMember func(node string) bool, log *slog.Logger) *Policy {
	return &Policy{keys: keys, isMember: isMember, log: log, warnings: rate.Sometimes{Interval: time.Minute}}
}

// IsVoter reports whether a node is a voter or was invited as one. The evidence is the
// trust record, this node's own configuration, a Raft configuration or the CA's
// signature. The signature lets a node recognize a voter that joined while it was down.
func (p *Policy) IsVoter(node string) bool {
	v := p.keys.View()
	if votes, known := v.Votes(node); known {
		return votes
	}
	if generation, found := p.certified.Load(node); found && generation.(uint64) >= v.Record().Nodes[node] {
		return true
	}
	return p.isMember(node)
}

// Trusts reports whether a node has a voter's rights. Every node has them in an
// upgraded cluster that does not restrict its edges yet.
func (p *Policy) Trusts(node string) bool { return !p.keys.View().RestrictsEdges() || p.IsVoter(node) }

// Verified implements [transport.PeerPolicy].
func (p *Policy) Verified(peer transport.Identity, cert *x509.Certificate) {
	switch {
	case peer.Role != transport.RoleNode:
	case transport.CertifiesVoter(cert):
		p.certified.Store(peer.Node, transport.GenerationOf(cert))
	default:
		p.certified.Delete(peer.Node)
	}
}

// AllowProtocol implements [transport.PeerPolicy].
func (p *Policy) AllowProtocol(peer transport.Identity, alpn string) error {
	return p.Allow(peer, alpn)
}

// Allow returns an error unless the table lets a peer use a protocol or method.
func (p *Policy) Allow(peer transport.Identity, name string) error {
	rule := RuleFor(name)
	if peer.Role == transport.RoleNode && (rule == Nodes || rule == Limited || rule == Voters && p.Trusts(peer.Node)) {
		return nil
	}
	p.warnings.Do(func() {
		p.log.Warn("denied a mesh request: revoke the peer if it may be compromised", "peer", peer.Node, "request", name)
	})
	return Forbidden(peer.Node, name)
}

// Forbidden returns the error for a node that asks for more than it may.
func Forbidden(node, what string) error {
	return &transport.CodeError{Code: transport.CodeForbidden, Err: fmt.Errorf("%s is not known as a voter and may not use %s", node, what)}
}
