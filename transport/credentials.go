package transport

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/internal/textfile"
)

// Credentials holds the certificate and key of a process, and the CAs that it trusts.
// It is immutable. To rotate credentials, call Endpoint.SetCredentials.
type Credentials struct {
	identity Identity
	leaf     tls.Certificate
	roots    *x509.CertPool
	revoked  map[string]uint64
	renewed  map[string][]byte
	resetKey [32]byte
}

// LoadConfig names the credential files and the requirements that they must meet.
type LoadConfig struct {
	// Dir contains ca.pem, node.pem and node-key.pem. CAFile, CertFile and KeyFile, if
	// set, override the individual paths.
	Dir                       string
	CAFile, CertFile, KeyFile string
	// Cluster and Role, when not empty, must be those of the certificate.
	Cluster string
	Role    Role
	// Revoked maps a node name to its lowest valid certificate generation (see
	// IssueConfig.Generation). Certificates of earlier generations are rejected. The
	// caller must not modify the map afterwards.
	Revoked map[string]uint64
	// Renewed maps a node name to its newest certificate in PEM. It lets a connection
	// stay open after the certificate from its handshake expires, provided that the
	// newest certificate has the same public key. The caller must not modify the map
	// afterwards.
	Renewed map[string][]byte
	// Now is the clock. If nil, time.Now is used.
	Now func() time.Time
}

// LoadCredentials reads and checks credentials. Every error says which file is
// wrong and what to do about it.
func LoadCredentials(cfg LoadConfig) (*Credentials, error) {
	issued, err := cfg.Read()
	if err != nil {
		return nil, err
	}
	return cfg.Check(issued)
}

func (cfg LoadConfig) paths() [3]string {
	return [3]string{
		cmp.Or(cfg.CAFile, filepath.Join(cfg.Dir, CAFile)), cmp.Or(cfg.CertFile, filepath.Join(cfg.Dir, CertFile)), cmp.Or(cfg.KeyFile, filepath.Join(cfg.Dir, KeyFile)),
	}
}

// Read reads the credential files without validating them. See Check.
func (cfg LoadConfig) Read() (*Issued, error) {
	paths := cfg.paths()
	var contents [3][]byte
	for i, name := range [3]string{CAFile, CertFile, KeyFile} {
		read := textfile.ReadUnchecked
		if name == KeyFile {
			read = secretfile.ReadText
		}
		data, err := read(paths[i])
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("load credentials: %s is missing: issue it with `edgereel cluster certificate`, or correct its path: %w", paths[i], err)
		}
		if err != nil {
			return nil, fmt.Errorf("load credentials: %w", err)
		}
		contents[i] = data
	}
	return &Issued{CAPEM: contents[0], CertPEM: contents[1], KeyPEM: contents[2]}, nil
}

// Check validates credentials like LoadCredentials, but reads no files.
func (cfg LoadConfig) Check(i *Issued) (*Credentials, error) {
	creds, err := newCredentials(cfg.paths(), [3][]byte{i.CAPEM, i.CertPEM, i.KeyPEM}, cfg)
	if err != nil {
		return nil, fmt.Errorf("load credentials: %w", err)
	}
	return creds, nil
}

// Credentials validates the issued certificate and key in memory and returns them as
// Credentials.
func (i *Issued) Credentials(now func() time.Time) (*Credentials, error) {
	return newCredentials([3]string{CAFile, CertFile, KeyFile},
		[3][]byte{i.CAPEM, i.CertPEM, i.KeyPEM}, LoadConfig{Now: now})
}

func newCredentials(paths [3]string, contents [3][]byte, cfg LoadConfig) (*Credentials, error) {
	now := cfg.Now
	if now == nil {
		now = time.Now
	}
	cas, err := ParseCertificates(contents[0])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", paths[0], err)
	}
	leaf, err := tls.X509KeyPair(contents[1], contents[2])
	if err != nil {
		return nil, fmt.Errorf("%s and %s do not belong together (issue both again): %w", paths[1], paths[2], err)
	}
	c := &Credentials{leaf: leaf, roots: x509.NewCertPool(), revoked: cfg.Revoked, renewed: cfg.Renewed}
	for _, ca := range cas {
		c.roots.AddCert(ca)
	}
	if c.identity, err = certificateIdentity(leaf.Leaf); err != nil {
		return nil, fmt.Errorf("%s is not an Edgereel certificate; issue one with `edgereel cluster certificate`: %w", paths[1], err)
	}
	if GenerationOf(leaf.Leaf) < c.revoked[c.identity.Node] {
		return nil, fmt.Errorf("%s: %w", paths[1], ErrRevoked)
	}
	if err := checkLeaf(paths, leaf.Leaf, c.roots, now()); err != nil {
		return nil, err
	}
	if cfg.Cluster != "" && c.identity.Cluster != cfg.Cluster {
		return nil, fmt.Errorf("%s belongs to cluster %q, but this process to %q: give it a certificate of its own cluster", paths[1], c.identity.Cluster, cfg.Cluster)
	}
	if cfg.Role != "" && c.identity.Role != cfg.Role {
		return nil, fmt.Errorf("%s has role %q, this process needs %q: issue one with that role", paths[1], c.identity.Role, cfg.Role)
	}
	// Derive QUIC's stateless reset key from the private key, so that it is the same
	// after a restart. The restarted process can then reset its old connections, and
	// peers need not wait for a timeout.
	mac := hmac.New(sha256.New, contents[2])
	mac.Write([]byte("edgereel stateless reset 1"))
	mac.Sum(c.resetKey[:0])
	return c, nil
}

func checkLeaf(paths [3]string, leaf *x509.Certificate, roots *x509.CertPool, now time.Time) error {
	if now.Before(leaf.NotBefore) {
		return fmt.Errorf("%s is valid only from %s (it is now %s): check this machine's clock", paths[1], leaf.NotBefore.Format(time.RFC3339), now.Format(time.RFC3339))
	}
	if now.After(leaf.NotAfter) {
		return fmt.Errorf("%s expired at %s (it is now %s): issue a new one with `edgereel cluster certificate`, or let the node join again with `edgereel cluster invite`", paths[1], leaf.NotAfter.Format(time.RFC3339), now.Format(time.RFC3339))
	}
	_, err := leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	if err != nil {
		return fmt.Errorf("%s is not signed by %s: use the certificate and the CA of the same cluster: %w", paths[1], paths[0], err)
	}
	return nil
}

// Identity returns the identity in the certificate.
func (c *Credentials) Identity() Identity { return c.identity }

// NotAfter returns when the certificate expires.
func (c *Credentials) NotAfter() time.Time { return c.leaf.Leaf.NotAfter }

// Roots returns a copy of the trusted CAs, for use by a client of the public address.
func (c *Credentials) Roots() *x509.CertPool { return c.roots.Clone() }

// verify checks a peer's certificate chain and returns the peer's identity.
func (c *Credentials) verify(certs []*x509.Certificate, usage x509.ExtKeyUsage, now time.Time) (Identity, error) {
	if len(certs) == 0 {
		return Identity{}, errNoCertificate
	}
	id, err := certificateIdentity(certs[0])
	if err != nil {
		return Identity{}, err
	}
	intermediates := x509.NewCertPool()
	for _, cert := range certs[1:] {
		intermediates.AddCert(cert)
	}
	_, err = certs[0].Verify(x509.VerifyOptions{
		Roots: c.roots, Intermediates: intermediates, CurrentTime: now,
		KeyUsages: []x509.ExtKeyUsage{usage},
	})
	if err != nil {
		return id, fmt.Errorf("verify chain: %w", err)
	}
	if id.Cluster != c.identity.Cluster {
		return id, fmt.Errorf("peer belongs to cluster %q, not %q", id.Cluster, c.identity.Cluster)
	}
	if GenerationOf(certs[0]) < c.revoked[id.Node] {
		return id, ErrRevoked
	}
	return id, nil
}
