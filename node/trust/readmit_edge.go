package trust

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/transport"
)

const (
	readmitEvery        = 5 * time.Second
	readmitTimeout      = changeTimeout + 2*askTimeout
	maxReadmissionBytes = 4 << 20
)

// Dialer opens TCP connections.
type Dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Readmit gets a certificate and the trust record for an edge whose certificate has expired or is
// from a replaced CA (PROTOCOL 55). It must not run concurrently with a renewal.
func Readmit(ctx context.Context, store *keystore.Store, dialer Dialer) error {
	var failures []error
	for _, peer := range store.Config().Peers {
		if votes, _ := store.View().Votes(peer.Node); !votes {
			continue
		}
		res, err := requestReadmission(ctx, store, dialer, peer)
		if err == nil {
			return res.install(store)
		}
		failures = append(failures, fmt.Errorf("%s: %w", peer.Node, err))
	}
	failed := errors.New("no voter has readmitted this edge; " + adviceAfter(failures))
	for _, err := range failures {
		failed = fmt.Errorf("%w; %w", failed, err)
	}
	return failed
}

// adviceAfter says what to do after the voters' errors. A refusal can come from an outdated trust
// record, so it counts only if no other voter may still agree.
func adviceAfter(failures []error) string {
	const join = "join it again (`edgereel cluster invite --help`)"
	switch all := errors.Join(failures...); {
	case errors.As(all, &voterUnavailable{}):
		return "a voter cannot decide yet, so retry when the cluster is healthy (`edgereel doctor`)"
	case isRefusal(all):
		return "they refuse it, so " + join
	}
	return "check that it can reach the voters in its peers; if none of them exists any more, " + join
}

// voterUnavailable is the response of a voter that could not decide on a claim.
type voterUnavailable struct{ error }

// responseError describes a response other than 200.
func responseError(response *http.Response, body []byte) error {
	err := fmt.Errorf("%s: %.300s", response.Status, bytes.TrimSpace(body))
	switch response.StatusCode {
	case http.StatusServiceUnavailable:
		return voterUnavailable{err}
	case http.StatusForbidden:
		return claimRefusal{err}
	}
	return err
}

func (r readmission) install(store *keystore.Store) error {
	before := store.View()
	if err := store.UpdateRecord(r.Record, keystore.FromCache); err != nil {
		return err
	}
	if before.Unfit == nil && bytes.Equal(r.Chain, store.View().ChainOf(before.Credentials.Leaf())) {
		return nil // saving it would delete the key of a pending renewal
	}
	return store.SaveCertificate(r.Chain)
}

func requestReadmission(ctx context.Context, store *keystore.Store, dialer Dialer, voter config.Peer) (res readmission, _ error) {
	ctx, cancel := context.WithTimeout(ctx, readmitTimeout)
	defer cancel()
	raw, err := dialer.DialContext(ctx, "tcp", voter.Public)
	if err != nil {
		return res, err
	}
	context.AfterFunc(ctx, func() { _ = raw.Close() })
	conn := tls.Client(raw, voterTLS(store, voter))
	if err := conn.HandshakeContext(ctx); err != nil {
		return res, err
	}
	challenge, err := challengeOf(new(conn.ConnectionState()))
	if err != nil {
		return res, err
	}
	claim, err := store.View().Claim(store.Config().Node, challenge)
	if err != nil {
		return res, err
	}
	return postClaim(ctx, conn, voter.Public, claim)
}

// voterTLS accepts only one voter. After a rotation, its chain leads to a CA that the edge trusts
// through the cross-signed certificates.
func voterTLS(store *keystore.Store, voter config.Peer) *tls.Config {
	cfg := &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: x509.NewCertPool(), Time: store.Now}
	cfg.RootCAs.AppendCertsFromPEM(store.View().Authorities)
	cfg.ServerName, _, _ = net.SplitHostPort(voter.Public) // the dialer has accepted the address
	cfg.VerifyConnection = func(state tls.ConnectionState) error {
		cert := state.PeerCertificates[0]
		if id := identityOf(cert); id.Cluster != store.Config().Cluster || id.Node != voter.Node {
			return fmt.Errorf("%s is served by %s", voter.Public, id)
		}
		if transport.GenerationOf(cert) < store.View().Record().Nodes[voter.Node] {
			return fmt.Errorf("%s is served by a revoked node", voter.Public)
		}
		return nil
	}
	return cfg
}

func postClaim(ctx context.Context, conn net.Conn, host string, claim keystore.Claim) (res readmission, _ error) {
	body, err := json.Marshal(claim)
	if err != nil {
		return res, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+host+readmitPath, bytes.NewReader(body))
	if err == nil {
		err = req.Write(conn)
	}
	if err != nil {
		return res, err
	}
	response, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxReadmissionBytes)), req)
	if err != nil {
		return res, err
	}
	defer func() { _ = response.Body.Close() }()
	if body, err = io.ReadAll(response.Body); err != nil {
		return res, err
	}
	if response.StatusCode != http.StatusOK {
		return res, responseError(response, body)
	}
	err = json.Unmarshal(body, &res)
	return res, err
}

// certification returns the job that renews this node's certificate, and that asks for an edge's
// readmission while no voter responds on the mesh.
func (s *Service) certification() func(context.Context) error {
	renew := s.renewal()
	var failed error
	var again time.Time
	return func(ctx context.Context) error {
		if s.Dialer == nil || !s.cutOff.Load() && s.Store.View().Unfit == nil {
			return renew(ctx)
		}
		if !time.Now().Before(again) {
			s.Store.Refresh() // the certificate may have been rejected while the clock was wrong
			first := failed == nil
			if failed = Readmit(ctx, s.Store, s.Dialer); failed == nil {
				renew = s.renewal() // forget the backoff of the previous certificate
			} else if first && ctx.Err() == nil {
				s.Logger.Warn("this edge reaches no voter on the mesh", "error", failed)
			}
			again = time.Now().Add(readmitEvery)
		}
		return failed
	}
}
