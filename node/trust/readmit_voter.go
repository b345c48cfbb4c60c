package trust

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

// readmitPath is on the public address, because the mesh needs a valid certificate.
const readmitPath = "/cluster/readmit"

// readmission is the response to a [keystore.Claim].
type readmission struct {
	Chain  []byte          `json:"chain"`
	Record json.RawMessage `json:"record"`
}

// claimRefusal is an error that lies with the edge's claim, so that only joining again helps.
// Every other error lies with the voter or the cluster.
type claimRefusal struct{ error }

func (r claimRefusal) Unwrap() error { return r.error }

func isRefusal(err error) bool { return errors.As(err, &claimRefusal{}) }

// challengeOf binds a claim to one TLS connection, so that nobody can replay or relay it.
func challengeOf(state *tls.ConnectionState) ([]byte, error) {
	return state.ExportKeyingMaterial("EXPORTER-edgereel-readmit", nil, 32)
}

// ReadmitEdges serves the requests of [Readmit], and passes all others to next (PROTOCOL 55).
func (s *Service) ReadmitEdges(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != readmitPath || r.Method != http.MethodPost || r.ProtoMajor != 1 || r.TLS == nil {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Connection", "close") // every attempt costs the caller a handshake
		res, err := s.serveClaim(r)
		if err != nil {
			status := http.StatusServiceUnavailable
			if isRefusal(err) {
				status = http.StatusForbidden
			}
			http.Error(w, err.Error(), status)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(res) //nolint:gosec // it is JSON, and the edge retries after an error
	})
}

func (s *Service) serveClaim(r *http.Request) ([]byte, error) {
	var claim keystore.Claim
	challenge, err := challengeOf(r.TLS)
	if err := errors.Join(err, json.NewDecoder(r.Body).Decode(&claim)); err != nil {
		return nil, claimRefusal{err}
	}
	var res readmission
	if res.Chain, err = s.readmit(r.Context(), claim, challenge); err != nil {
		return nil, err
	}
	if res.Record, err = json.Marshal(s.Store.View().Record()); err != nil {
		return nil, err
	}
	return json.Marshal(res)
}

// readmit returns a valid certificate for the key that an edge already has, so a retry is safe.
// A new certificate is about to expire, which makes the edge renew it at once with a new key.
func (s *Service) readmit(ctx context.Context, claim keystore.Claim, challenge []byte) (chain []byte, _ error) {
	// A stranger must not cause calls to other voters.
	if _, _, err := s.checkClaim(s.Store.View(), claim, challenge); err != nil {
		return nil, err
	}
	if err := s.checkClock(s.askAll(ctx, s.liveVoters(), question{})); err != nil {
		return nil, err
	}
	err := s.change(ctx, s.ownEvent("edge readmitted", claim.Node), func(v *keystore.View, next *keystore.Record) error {
		cert, issue, err := s.checkClaim(v, claim, challenge)
		if err != nil {
			return err
		}
		now := s.Store.Now()
		if _, err := v.Credentials.Verify(cert, now); err == nil {
			chain = v.ChainOf(cert)
			return errUnchanged
		}
		life := issue.NotAfter.Sub(issue.NotBefore) - provision.Slack
		issue.NotAfter = now.Add(min(life/2, keystore.InvitationLife))
		issue.NotBefore = issue.NotAfter.Add(-life - provision.Slack) // a renewal copies the lifetime
		chain, err = v.Sign(issue, cert.PublicKey)
		next.NoteRenewed(claim.Node, chain, now)
		return err
	})
	if err != nil && !errors.Is(err, errUnchanged) {
		return nil, err
	}
	return chain, nil
}

// checkClaim returns an edge's newest certificate, and describes its successor.
func (s *Service) checkClaim(v *keystore.View, claim keystore.Claim, challenge []byte) (_ *x509.Certificate, issue transport.IssueConfig, _ error) {
	if v.Unfit != nil {
		return nil, issue, errors.New("this node has no valid certificate itself")
	}
	cert, forgeable, err := v.VerifyClaim(claim, challenge)
	if err != nil {
		return nil, issue, claimRefusal{err}
	}
	cfg, id := s.Store.Config(), identityOf(cert)
	peer, listed := cfg.Peer(claim.Node)
	switch {
	case id.Node != claim.Node || id.Role != transport.RoleNode || !s.knows(v.Record(), claim.Node):
		return nil, issue, claimRefusal{errors.New("this voter knows no such edge")}
	case s.Trusts(claim.Node) || transport.CertifiesVoter(cert):
		return nil, issue, claimRefusal{errors.New("a node with a voter's rights needs an invitation")}
	case !forgeable:
		return cert, successorOf(cert, id, s.Store.Now()), nil
	case !listed:
		return nil, issue, claimRefusal{errors.New("this voter has neither the edge's certificate nor its address")}
	}
	// The certificate could name a voter's address, at which clients would then trust its holder.
	edge := config.Config{Cluster: cfg.Cluster, Node: peer.Node, Region: peer.Region, Peers: []config.Peer{peer}}
	issue, err = provision.CertificateOf(edge, s.Store.Now(), provision.CertificateLife)
	issue.Generation = transport.GenerationOf(cert)
	return cert, issue, err
}

// identityOf returns the zero value for a certificate without an identity.
func identityOf(cert *x509.Certificate) (id transport.Identity) {
	if len(cert.URIs) == 1 {
		id, _ = transport.ParseIdentity(cert.URIs[0].String())
	}
	return id
}
