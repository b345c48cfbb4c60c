package keystore

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"

	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/transport"
)

// A renewal replaces the node's private key in three steps. It writes the new key to
// files of its own, replaces the certificate file, and deletes the other keys. Wherever a
// crash interrupts this, the key of the stored certificate is on disk.

const nodeKeyPrefix = "node-"

// nodeKeyFiles names the two copies of a key. No other node has the key, so only the second
// copy can repair a corrupt file.
func nodeKeyFiles(stem string) []string { return []string{stem + ".key", stem + ".copy.key"} }

// renewedKeyPrefix begins the file names of the keys that descend from identity.key. If
// an administrator replaces that key, the renewed keys and certificate no longer apply.
func (v *View) renewedKeyPrefix() string { return nodeKeyPrefix + KeyID(v.from.identity.KeyPEM) + "-" }

// keyOf returns the private key of a certificate. If no renewed key matches, it returns
// identity.key.
func (v *View) keyOf(cert []byte) []byte {
	for name, key := range v.from.nodeKeys {
		if _, err := tls.X509KeyPair(cert, key); err == nil && strings.HasPrefix(name, v.renewedKeyPrefix()) {
			return key
		}
	}
	return v.from.identity.KeyPEM
}

// readNodeKeys returns the renewed private keys by file name. An unreadable key is nil,
// and the error says why.
func (s *Store) readNodeKeys() (keys map[string][]byte, unreadable error) {
	keys = map[string][]byte{}
	entries, _ := os.ReadDir(s.Path("")) // a new node has no such directory
	for _, e := range entries {
		if name := e.Name(); strings.HasPrefix(name, nodeKeyPrefix) && strings.HasSuffix(name, ".key") {
			key, err := secretfile.Read(s.Path(name))
			if stem, _, _ := strings.Cut(name, "."); err == nil && !strings.HasSuffix(stem, KeyID(key)) {
				key, err = nil, fmt.Errorf("%s is corrupt", s.Path(name))
			}
			keys[name], unreadable = key, errors.Join(unreadable, err)
		}
	}
	return keys, unreadable
}

// dropOtherNodeKeys deletes all renewed private keys except one.
func (s *Store) dropOtherNodeKeys(keep []byte) (err error) {
	for name, key := range s.View().from.nodeKeys {
		if !bytes.Equal(key, keep) {
			err = errors.Join(err, os.RemoveAll(s.Path(name)))
		}
	}
	s.update(func(from *sources) {
		from.nodeKeys = copied(from.nodeKeys)
		maps.DeleteFunc(from.nodeKeys, func(_ string, key []byte) bool { return !bytes.Equal(key, keep) })
	})
	return err
}

// KeyChange asks for a certificate to be renewed with a new key.
type KeyChange struct {
	// Request is a certificate signing request for the new key.
	Request []byte `json:"request"`
	// Consent is a certificate signing request that the current key has signed, and whose
	// common name is the digest of Request. Certificates are public, so presenting one
	// proves nothing.
	Consent []byte `json:"consent"`
}

func (c *KeyChange) digest() string { return fmt.Sprintf("%x", sha256.Sum256(c.Request)) }

// NewKeyChange generates and stores a private key that is to replace the one in use in v.
func (s *Store) NewKeyChange(v *View) (*KeyChange, error) {
	key, err := transport.NewKeyPEM()
	if err != nil {
		return nil, err
	}
	change := &KeyChange{}
	if change.Request, err = transport.CertificateRequest(key); err != nil {
		return nil, err
	}
	cert := encodeCertificate(v.Credentials.Leaf())
	current, err := tls.X509KeyPair(cert, v.keyOf(cert))
	if err != nil {
		return nil, err
	}
	consent := &x509.CertificateRequest{Subject: pkix.Name{CommonName: change.digest()}}
	if change.Consent, err = x509.CreateCertificateRequest(rand.Reader, consent, current.PrivateKey); err != nil {
		return nil, err
	}
	return change, s.storeNodeKey(v.renewedKeyPrefix()+KeyID(key), key)
}

// storeNodeKey writes the copies of a key that are missing or corrupt.
func (s *Store) storeNodeKey(stem string, key []byte) error {
	for _, name := range nodeKeyFiles(stem) {
		if s.View().from.nodeKeys[name] != nil {
			continue
		}
		err := s.makeFolder()
		if err == nil {
			err = secretfile.Write(s.Path(name), key, s.cfg.Identity.Key)
		}
		if err != nil {
			return fmt.Errorf("store the node's private key: %w", err)
		}
		s.update(func(from *sources) {
			from.nodeKeys = copied(from.nodeKeys)
			from.nodeKeys[name] = key
		})
	}
	return nil
}

// RepairNodeKeys restores a missing or corrupt copy of a renewed private key from the other
// copy. It must not run concurrently with a renewal.
func (s *Store) RepairNodeKeys() (err error) {
	for name, key := range s.View().from.nodeKeys {
		if stem, _, _ := strings.Cut(name, "."); key != nil {
			err = errors.Join(err, s.storeNodeKey(stem, key))
		}
	}
	return err
}

// Verify checks that the holder of cert asks for the change, and returns the new public
// key.
func (c *KeyChange) Verify(cert *x509.Certificate) (public any, err error) {
	request, err := x509.ParseCertificateRequest(c.Request)
	if err != nil {
		return nil, err
	}
	consent, err := x509.ParseCertificateRequest(c.Consent)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(consent.RawSubjectPublicKeyInfo, cert.RawSubjectPublicKeyInfo) || consent.Subject.CommonName != c.digest() {
		return nil, errors.New("the certificate's current key has not signed the new key")
	}
	return request.PublicKey, errors.Join(request.CheckSignature(), consent.CheckSignature())
}
