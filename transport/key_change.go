package transport

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"errors"
	"io"
	"time"
)

// TLS proves possession of a key only in the handshake. When a node gets a new private key,
// it therefore sends a keyProof on a unidirectional stream of each open mesh connection.
// The peer then judges the connection by the new certificate. A connection of somebody who
// has only the old key ends when the old certificate does.

const (
	maxKeyProofBytes = 16 << 10
	keyProofTimeout  = 5 * time.Second
)

// keyProof is sent in DER. Request is a certificate signing request by the certificate's
// key, whose common name is the connection's channel binding.
type keyProof struct{ Certificate, Request []byte }

// channelBinding returns a value that only the two ends of this connection know.
func (c *Conn) channelBinding() (string, error) {
	state := c.quic.ConnectionState().TLS
	binding, err := state.ExportKeyingMaterial("EXPORTER-edgereel-key-change", nil, 32)
	return hex.EncodeToString(binding), err
}

// followKeyChanges exchanges key proofs until a mesh connection ends. The caller must be
// counted in the endpoint's work.
func (c *Conn) followKeyChanges() {
	e := c.endpoint
	c.established.Store(true)
	if e.keyChanged.Load() { // the handshake may still have used the previous key
		c.announceKey()
	}
	e.work.Go(func() {
		for {
			stream, err := c.quic.AcceptUniStream(e.ctx)
			if err != nil {
				return
			}
			_ = stream.SetReadDeadline(time.Now().Add(keyProofTimeout))
			proof, err := io.ReadAll(io.LimitReader(stream, maxKeyProofBytes))
			stream.CancelRead(codeDone)
			if err == nil {
				err = c.acceptKeyProof(proof)
			}
			if err != nil {
				e.cfg.Logger.Debug("ignored a peer's new key", "peer", c.peer.Node, "error", err)
			}
		}
	})
}

// announceKey sends a proof of the current key in the background. A failure only costs a
// new dial later.
func (c *Conn) announceKey() {
	e := c.endpoint
	if !c.established.Load() || !e.start() {
		return
	}
	go func() {
		defer e.work.Done()
		if err := c.sendKeyProof(); err != nil {
			e.cfg.Logger.Debug("could not announce this node's new key", "peer", c.peer.Node, "error", err)
		}
	}()
}

func (c *Conn) sendKeyProof() error {
	stream, err := c.quic.OpenUniStream()
	if err != nil {
		return err
	}
	defer func() { _ = stream.Close() }()
	proof, err := c.newKeyProof(c.endpoint.credentials.Load())
	if err != nil {
		return err
	}
	_ = stream.SetWriteDeadline(time.Now().Add(keyProofTimeout))
	_, err = stream.Write(proof)
	return err
}

func (c *Conn) newKeyProof(creds *Credentials) ([]byte, error) {
	binding, err := c.channelBinding()
	if err != nil {
		return nil, err
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: binding}}, creds.leaf.PrivateKey)
	if err != nil {
		return nil, err
	}
	return asn1.Marshal(keyProof{creds.Leaf().Raw, request})
}

func (c *Conn) acceptKeyProof(der []byte) error {
	var proof keyProof
	if _, err := asn1.Unmarshal(der, &proof); err != nil {
		return err
	}
	cert, certErr := x509.ParseCertificate(proof.Certificate)
	request, requestErr := x509.ParseCertificateRequest(proof.Request)
	binding, bindingErr := c.channelBinding()
	if err := errors.Join(certErr, requestErr, bindingErr); err != nil {
		return err
	}
	if request.Subject.CommonName != binding || !bytes.Equal(request.RawSubjectPublicKeyInfo, cert.RawSubjectPublicKeyInfo) || request.CheckSignature() != nil {
		return errors.New("the certificate's key has not signed for this connection")
	}
	// Verify under the mutex, so that SetCredentials cannot miss the new certificate.
	e, chain := c.endpoint, []*x509.Certificate{cert}
	e.mu.Lock()
	defer e.mu.Unlock()
	id, err := e.credentials.Load().verify(chain, c.usage, e.cfg.Now())
	if err != nil {
		return err
	}
	if id != c.peer {
		return errors.New("the certificate is of another identity")
	}
	c.provenCerts.Store(&chain)
	if c.Err() == nil {
		c.expiry.Reset(c.lifeLeft())
	}
	return nil
}

// certificates returns the chain whose key the peer has proved most recently.
func (c *Conn) certificates() []*x509.Certificate {
	if chain := c.provenCerts.Load(); chain != nil {
		return *chain
	}
	return c.peerCerts
}
