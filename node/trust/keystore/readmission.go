package keystore

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/transport"
)

// Claim is an edge's evidence of its identity when the mesh no longer accepts its
// certificate (PROTOCOL 55).
type Claim struct {
	Node string `json:"node"`
	// Certificate counts only if the trust record has none for the node. It is in PEM.
	Certificate []byte `json:"certificate"`
	// Signatures has a signature of the challenge by each of the edge's keys, by the KeyID of the
	// public key. After an interrupted renewal, the edge cannot tell which one is on record.
	Signatures map[string][]byte `json:"signatures"`
}

// LoadIdentity is like ReadIdentity, but adopts the files even without a valid certificate.
func (s *Store) LoadIdentity() error {
	files, err := loadConfig(s.cfg).Read()
	if err == nil {
		s.update(func(from *sources) { from.identity = files })
	}
	return err
}

// Claim signs a challenge of 32 bytes.
func (v *View) Claim(node string, challenge []byte) (Claim, error) {
	c := Claim{Node: node, Certificate: v.from.identity.CertPEM, Signatures: map[string][]byte{}}
	for _, key := range v.ownKeys() {
		public, err := x509.MarshalPKIXPublicKey(key.Public())
		if err != nil {
			return c, err
		}
		if c.Signatures[KeyID(public)], err = ecdsa.SignASN1(rand.Reader, key, challenge); err != nil {
			return c, err
		}
	}
	return c, nil
}

// ownKeys returns the node's intact private keys.
func (v *View) ownKeys() (keys []*ecdsa.PrivateKey) {
	for _, text := range append(slices.Collect(maps.Values(v.from.nodeKeys)), v.from.identity.KeyPEM) {
		if block, _ := pem.Decode(text); block != nil {
			parsed, _ := x509.ParsePKCS8PrivateKey(block.Bytes)
			if key, ok := parsed.(*ecdsa.PrivateKey); ok {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// VerifyClaim returns the newest certificate of an edge that has signed the challenge with its
// key. forgeable is true if only a replaced CA vouches for the certificate's contents.
func (v *View) VerifyClaim(c Claim, challenge []byte) (cert *x509.Certificate, forgeable bool, _ error) {
	r := v.from.record
	certs, err := transport.ParseCertificates(r.Renewed[c.Node])
	recorded := err == nil && transport.GenerationOf(certs[0]) >= r.Nodes[c.Node]
	if !recorded {
		if certs, err = transport.ParseCertificates(c.Certificate); err != nil {
			return nil, false, fmt.Errorf("read the edge's certificate: %w", err)
		}
	}
	cert = certs[0]
	key, isECDSA := cert.PublicKey.(*ecdsa.PublicKey)
	active, replaced := v.readmittingCAs()
	current := signedByAny(cert, active)
	switch {
	case !isECDSA || !ecdsa.VerifyASN1(key, challenge, c.Signatures[KeyID(cert.RawSubjectPublicKeyInfo)]):
		return nil, false, errors.New("the edge lacks the key of its newest certificate, which was in its data directory")
	case !current && !signedByAny(cert, replaced):
		return nil, false, errors.New("the certificate is from another CA, or a rotation has locked it out")
	case r.Out[c.Node] || transport.GenerationOf(cert) != r.Nodes[c.Node]:
		return nil, false, transport.ErrRevoked
	}
	return cert, !recorded && !current, nil
}

// readmittingCAs returns the active CA, and the latest ones that were replaced without locking
// out the stopped edges, in PEM.
func (v *View) readmittingCAs() (active, replaced []byte) {
	if v.from.record.Find(KindAuthority, Active) == nil {
		return v.Authorities, nil
	}
	cas := slices.DeleteFunc(slices.Clone(v.from.record.Keys), func(k Key) bool { return k.Kind != KindAuthority || k.State == Staged })
	slices.Reverse(cas)
	for i := 1; i < len(cas) && i <= crossSignedShown && cas[i-1].ReadmitsEdges; i++ {
		replaced = append(replaced, cas[i].Public...)
	}
	return cas[0].Public, replaced
}

// LockOutStoppedEdges ends the readmission of edges with a certificate from any but the newest CA.
func (r *Record) LockOutStoppedEdges() {
	for i := range r.Keys {
		r.Keys[i].ReadmitsEdges = false
	}
}

func signedByAny(cert *x509.Certificate, authorities []byte) bool {
	cas, _ := transport.ParseCertificates(authorities) // there may be none
	return slices.ContainsFunc(cas, func(ca *x509.Certificate) bool { return cert.CheckSignatureFrom(ca) == nil })
}

// ChainOf returns a certificate followed by the cross-signed CA certificates, in PEM.
func (v *View) ChainOf(cert *x509.Certificate) []byte {
	return append(encodeCertificate(cert), v.from.record.crossSigned()...)
}
