package transport

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/internal/textfile"
)

// File names in a certificate directory.
const (
	CAFile    = "ca.pem"
	CAKeyFile = "ca-key.pem"
	CertFile  = "node.pem"
	KeyFile   = "node-key.pem"
)

// Authority is a cluster's private certificate authority (ECDSA P-256). It is
// immutable.
type Authority struct {
	cluster string
	cert    *x509.Certificate
	key     *ecdsa.PrivateKey
}

// AuthorityConfig describes a new CA.
type AuthorityConfig struct {
	Cluster             string
	NotBefore, NotAfter time.Time
	// TrustsEdges is set for the next CA of a cluster that still gives its edges the
	// rights of voters; see [RestrictsEdges].
	TrustsEdges bool
}

// NewAuthority makes a new key and self-signed certificate.
func NewAuthority(cfg AuthorityConfig) (*Authority, error) {
	domain := url.URL{Scheme: "spiffe", Host: cfg.Cluster + trustDomainSuffix}
	if _, err := (Identity{Cluster: cfg.Cluster, Region: "r", Node: "n", Role: RoleNode}).URI(); err != nil {
		return nil, fmt.Errorf("create CA: %w", err)
	}
	if !cfg.NotAfter.After(cfg.NotBefore) {
		return nil, errors.New("create CA: NotAfter is not after NotBefore")
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("create CA: make key: %w", err)
	}
	template, err := newTemplate(cfg.Cluster+" edgereel CA", cfg.NotBefore, cfg.NotAfter)
	if err != nil {
		return nil, fmt.Errorf("create CA: %w", err)
	}
	if !cfg.TrustsEdges {
		template.Subject.OrganizationalUnit = []string{unitRestrictsEdges}
	}
	template.IsCA = true
	template.BasicConstraintsValid = true
	// The serial number makes the subject unique. Verifiers need that to distinguish a
	// CA from the CA that cross-signs it.
	template.Subject.SerialNumber = template.SerialNumber.Text(16)
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	template.URIs = []*url.URL{&domain}
	cert, err := sign(template, template, &key.PublicKey, key)
	if err != nil {
		return nil, fmt.Errorf("create CA: %w", err)
	}
	return &Authority{cluster: cfg.Cluster, cert: cert, key: key}, nil
}

// Cluster returns the name of the cluster that the CA issues certificates for.
func (a *Authority) Cluster() string { return a.cluster }

// CertPEM returns the CA certificate.
func (a *Authority) CertPEM() []byte { return encodeCert(a.cert.Raw) }

// SaveLike writes ca.pem (0644) and ca-key.pem (0600) into dir, which it creates (0700). It does not
// overwrite an existing CA. The key is encrypted like the key file named by like, which may be empty.
func (a *Authority) SaveLike(dir, like string) error {
	keyPEM, err := encodeKey(a.key)
	if err != nil {
		return fmt.Errorf("save CA: %w", err)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("save CA: %w", err)
	}
	keyPath := filepath.Join(dir, CAKeyFile)
	if _, err := os.Stat(keyPath); err == nil {
		return fmt.Errorf("save CA: %s exists already; remove it only if no node of its cluster is left", keyPath)
	}
	if err := secretfile.Write(keyPath, keyPEM, like); err != nil {
		return fmt.Errorf("save CA key: %w", err)
	}
	if err := durable.WriteFile(filepath.Join(dir, CAFile), a.CertPEM(), 0o644); err != nil {
		return fmt.Errorf("save CA certificate: %w", err)
	}
	return nil
}

// LoadAuthority loads a CA from the files that [Authority.SaveLike] wrote into dir.
func LoadAuthority(dir string) (*Authority, error) {
	certPEM, err := textfile.ReadUnchecked(filepath.Join(dir, CAFile))
	if err != nil {
		return nil, fmt.Errorf("load CA: %w", err)
	}
	keyPEM, err := secretfile.ReadText(filepath.Join(dir, CAKeyFile))
	if err != nil {
		return nil, fmt.Errorf("load CA: %w", err)
	}
	a, err := ParseAuthority(certPEM, keyPEM)
	if err != nil {
		return nil, fmt.Errorf("load CA: %w", err)
	}
	return a, nil
}

// IssueConfig describes one certificate. Identity.Cluster must be empty or equal to
// the CA's cluster.
type IssueConfig struct {
	Identity            Identity
	NotBefore, NotAfter time.Time
	// DNSNames and IPs are a node's public names, in addition to localhost, 127.0.0.1
	// and ::1. They are ignored for other roles, which never act as servers.
	DNSNames []string
	IPs      []net.IP
	// Generation distinguishes successive certificates issued to the same name, so
	// that LoadConfig.Revoked can revoke the older ones.
	Generation uint64
	// Voter certifies that the node is a voter; see [CertifiesVoter].
	Voter bool
}

// Issued holds a certificate, its private key and the issuing CA's certificate. All
// are PEM-encoded.
type Issued struct {
	CAPEM, CertPEM, KeyPEM []byte
}

// Issue generates a key and signs a certificate for it. A node's certificate is valid
// for server and client authentication. Other roles get a client certificate.
func (a *Authority) Issue(cfg IssueConfig) (*Issued, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("issue certificate: make key: %w", err)
	}
	keyPEM, err := encodeKey(key)
	if err != nil {
		return nil, fmt.Errorf("issue certificate: %w", err)
	}
	certPEM, err := a.Sign(cfg, &key.PublicKey)
	if err != nil {
		return nil, err
	}
	return &Issued{CAPEM: a.CertPEM(), CertPEM: certPEM, KeyPEM: keyPEM}, nil
}

// Sign is like Issue, but certifies an existing public key. It returns the certificate
// in PEM.
func (a *Authority) Sign(cfg IssueConfig, public crypto.PublicKey) ([]byte, error) {
	id := cfg.Identity
	if id.Cluster == "" {
		id.Cluster = a.cluster
	}
	if id.Cluster != a.cluster {
		return nil, fmt.Errorf("issue certificate: the identity belongs to cluster %q, but the CA to %q", id.Cluster, a.cluster)
	}
	uri, err := id.URI()
	if err != nil {
		return nil, fmt.Errorf("issue certificate: %w", err)
	}
	template, err := newTemplate(id.Node, cfg.NotBefore, cfg.NotAfter)
	if err != nil {
		return nil, fmt.Errorf("issue certificate: %w", err)
	}
	if cfg.Generation > 0 {
		template.Subject.SerialNumber = strconv.FormatUint(cfg.Generation, 10)
	}
	if cfg.Voter {
		template.Subject.OrganizationalUnit = []string{unitVoter}
	}
	template.URIs = []*url.URL{uri}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if id.Role == RoleNode {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
		template.DNSNames = append([]string{"localhost"}, cfg.DNSNames...)
		template.IPAddresses = append([]net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback}, cfg.IPs...)
	}
	cert, err := sign(template, a.cert, public, a.key)
	if err != nil {
		return nil, fmt.Errorf("issue certificate: %w", err)
	}
	return encodeCert(cert.Raw), nil
}

// Save writes ca.pem, node.pem and node-key.pem (0600) into dir, replacing
// what is there.
func (i *Issued) Save(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("save certificate: %w", err)
	}
	return i.SaveAs(filepath.Join(dir, CAFile), filepath.Join(dir, CertFile), filepath.Join(dir, KeyFile))
}

// SaveAs is like Save, but takes the path of each file. If the existing key file is
// encrypted, the new one is encrypted too.
func (i *Issued) SaveAs(ca, cert, key string) error {
	if err := secretfile.Write(key, i.KeyPEM, key); err != nil {
		return fmt.Errorf("save key: %w", err)
	}
	if err := durable.WriteFile(cert, i.CertPEM, 0o644); err != nil {
		return fmt.Errorf("save certificate: %w", err)
	}
	if err := durable.WriteFile(ca, i.CAPEM, 0o644); err != nil {
		return fmt.Errorf("save CA certificate: %w", err)
	}
	return nil
}

func newTemplate(name string, notBefore, notAfter time.Time) (*x509.Certificate, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, fmt.Errorf("make serial number: %w", err)
	}
	return &x509.Certificate{
		SerialNumber: serial,
		Subject:      pkix.Name{CommonName: name, Organization: []string{"Edgereel"}},
		NotBefore:    notBefore,
		NotAfter:     notAfter,
	}, nil
}

func sign(template, parent *x509.Certificate, public crypto.PublicKey, key *ecdsa.PrivateKey) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, parent, public, key)
	if err != nil {
		return nil, fmt.Errorf("sign certificate: %w", err)
	}
	return x509.ParseCertificate(der)
}

func encodeCert(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func encodeKey(key crypto.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

// ParseCertificates parses all certificates in PEM data. It fails if there are none.
func ParseCertificates(data []byte) ([]*x509.Certificate, error) {
	var certs []*x509.Certificate
	for {
		var block *pem.Block
		block, data = pem.Decode(data)
		if block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("parse certificate: %w", err)
		}
		certs = append(certs, cert)
	}
	if len(certs) == 0 {
		return nil, errors.New("no PEM certificate in it")
	}
	return certs, nil
}

func decodeKey(data []byte) (*ecdsa.PrivateKey, error) {
	block, _ := pem.Decode(data)
	if block == nil {
		return nil, errors.New("no PEM key in it")
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("parse key: %w", err)
	}
	ec, ok := key.(*ecdsa.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("key is %T, want ECDSA", key)
	}
	return ec, nil
}
