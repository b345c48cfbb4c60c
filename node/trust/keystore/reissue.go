package keystore

import (
	"fmt"
	"time"

	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

// Reissue returns a new certificate and private key for this node, using the CA key
// on this voter's disk. It needs no running node and no valid certificate, so it can bring
// back a cluster that was stopped until its certificates expired.
func (s *Store) Reissue(life time.Duration) (*transport.Issued, error) {
	trusted, err := textfile.ReadUnchecked(s.cfg.Identity.CA)
	if err != nil {
		return nil, fmt.Errorf("read identity.ca: %w", err)
	}
	v := s.with(s.View(), func(from *sources) { from.identity = &transport.Issued{CAPEM: trusted} })
	authority, err := v.Authority()
	if err != nil || authority.Cluster() != s.cfg.Cluster {
		return nil, fmt.Errorf("node %s does not have the key of the CA of cluster %s: pass --authority DIR, or start the voters and use `edgereel cluster invite`", s.cfg.Node, s.cfg.Cluster)
	}
	issued, err := provision.Issue(authority, *s.cfg, s.now(), life)
	if err != nil {
		return nil, err
	}
	// The cross-signed certificates keep clients working that trust only an earlier CA.
	issued.CAPEM, issued.CertPEM = v.Authorities, append(issued.CertPEM, v.Record().crossSigned()...)
	return issued, nil
}

// RotatedAuthorityFile returns the file in which this node stores the key of a rotated
// CA, or "" if it has no such key.
func (s *Store) RotatedAuthorityFile() string {
	v := s.View()
	if k := v.Record().Find(KindAuthority, Active); k != nil && v.from.secrets[k.ID] != nil {
		return s.Path(k.ID + ".key")
	}
	return ""
}
