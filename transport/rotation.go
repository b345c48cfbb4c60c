package transport

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ErrRevoked is returned for a certificate whose generation has been revoked.
var ErrRevoked = errors.New("the certificate is revoked: its node was removed or replaced; run `edgereel cluster invite` to let it rejoin")

// GenerationOf returns the IssueConfig.Generation of a certificate.
func GenerationOf(cert *x509.Certificate) uint64 {
	generation, err := strconv.ParseUint(cert.Subject.SerialNumber, 10, 64)
	if err != nil {
		return 0
	}
	return generation
}

// ParseAuthority returns the CA in certsPEM whose private key is keyPEM.
func ParseAuthority(certsPEM, keyPEM []byte) (*Authority, error) {
	certs, err := ParseCertificates(certsPEM)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", CAFile, err)
	}
	key, err := decodeKey(keyPEM)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", CAKeyFile, err)
	}
	at := slices.IndexFunc(certs, func(c *x509.Certificate) bool { return key.PublicKey.Equal(c.PublicKey) })
	cert := certs[max(at, 0)]
	if !cert.IsCA || len(cert.URIs) != 1 {
		return nil, fmt.Errorf("%s is not an Edgereel CA certificate", CAFile)
	}
	if at < 0 {
		return nil, fmt.Errorf("%s does not belong to %s", CAKeyFile, CAFile)
	}
	cluster, found := strings.CutSuffix(cert.URIs[0].Host, trustDomainSuffix)
	if !found || cluster == "" {
		return nil, fmt.Errorf("%s has no trust domain", CAFile)
	}
	return &Authority{cluster: cluster, cert: cert, key: key}, nil
}

// KeyPEM returns the CA's private key.
func (a *Authority) KeyPEM() ([]byte, error) { return encodeKey(a.key) }

// CrossSign signs the certificate of the next CA with this one. A node appends the
// result to its chain, so that clients that know only this CA still trust the node.
func (a *Authority) CrossSign(next *Authority) ([]byte, error) {
	template := *next.cert
	cert, err := sign(&template, a.cert, &next.key.PublicKey, a.key)
	if err != nil {
		return nil, err
	}
	return encodeCert(cert.Raw), nil
}

// NewKeyPEM makes a private key for a certificate.
func NewKeyPEM() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make key: %w", err)
	}
	return encodeKey(key)
}

// CertificateRequest returns a certificate signing request (PKCS #10, DER), which
// proves possession of the private key.
func CertificateRequest(keyPEM []byte) ([]byte, error) {
	key, err := decodeKey(keyPEM)
	if err != nil {
		return nil, err
	}
	return x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
}

// Leaf returns the leaf certificate. The caller must not modify it.
func (c *Credentials) Leaf() *x509.Certificate { return c.leaf.Leaf }

// Verify checks a certificate as the mesh would, and returns its identity.
func (c *Credentials) Verify(cert *x509.Certificate, now time.Time) (Identity, error) {
	return c.verify([]*x509.Certificate{cert}, x509.ExtKeyUsageClientAuth, now)
}

// current returns the certificate chain to use when an open connection is verified
// again. The argument is the chain that the peer presented in the handshake. If that
// certificate has since been renewed with the same public key, the renewed chain is
// returned instead. No new handshake is needed, because the peer has already proved
// that it holds the private key.
func (c *Credentials) current(shown []*x509.Certificate) []*x509.Certificate {
	if len(shown) == 0 {
		return nil
	}
	renewed, err := ParseCertificates(c.renewed[shown[0].Subject.CommonName])
	if err != nil || !bytes.Equal(renewed[0].RawSubjectPublicKeyInfo, shown[0].RawSubjectPublicKeyInfo) || renewed[0].NotBefore.Before(shown[0].NotBefore) {
		return shown
	}
	return renewed
}
