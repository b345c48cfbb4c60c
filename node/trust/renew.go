package trust

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

// shortestLife is the minimum certificate lifetime. It prevents back-to-back renewals.
const shortestLife = 10 * time.Second

// restAfterUnused is the backoff after receiving a certificate that the node could not
// use or store.
const restAfterUnused = 30 * time.Second

// renewalBurst is how many renewals a node can get from one voter in quick succession.
const renewalBurst = 20

// allowRenewal limits a node's renewals, because each one stays in the audit log for good.
// cert must have been verified.
func (s *Service) allowRenewal(peer string, cert *x509.Certificate) bool {
	limiter, _ := s.renewals.LoadOrStore(peer, rate.NewLimiter(rate.Every(min(lifeOf(cert)/100, time.Minute)), renewalBurst))
	return limiter.(*rate.Limiter).AllowN(s.Store.Now(), 1)
}

// lifeOf returns the lifetime with which a certificate was issued.
func lifeOf(cert *x509.Certificate) time.Duration {
	return max(cert.NotAfter.Sub(cert.NotBefore)-provision.Slack, shortestLife)
}

// renewal returns the job that renews this node's certificate halfway through its
// lifetime, and after a CA rotation.
func (s *Service) renewal() func(context.Context) error {
	var failed error
	var again, rested time.Time
	var key pendingKey
	return func(ctx context.Context) error {
		if s.Store.View().Unfit != nil {
			// Validate the certificate again. It may have been rejected only because
			// the clock was wrong at the time.
			s.Store.Refresh()
		}
		v := s.Store.View()
		if v.Unfit != nil {
			return v.Unfit
		}
		cert := v.Credentials.Leaf()
		left := cert.NotAfter.Sub(s.Store.Now())
		switch outdated := v.Outdated(cert); {
		case !outdated && left > lifeOf(cert)/2:
			return nil
		case !outdated && time.Now().Before(again), time.Now().Before(rested):
			return failed
		}
		var chain []byte
		if chain, failed = s.renew(ctx, v, &key); failed == nil {
			if failed = s.Store.SaveCertificate(chain); failed != nil {
				// Back off, because every renewal writes the whole trust record to the
				// registry's Raft log.
				rested = time.Now().Add(min(left/100, restAfterUnused))
			}
		}
		// Retry slowly. If no voter has the CA's private key (the keys.authority
		// setting), renewal can keep failing for weeks.
		again = time.Now().Add(min(left/100, time.Hour))
		return failed
	}
}

// pendingKey is the key that is to replace that of a certificate. All attempts to renew
// the certificate share it, so that they leave only one file.
type pendingKey struct {
	replaces *x509.Certificate
	change   *keystore.KeyChange
}

func (s *Service) renew(ctx context.Context, v *keystore.View, key *pendingKey) ([]byte, error) {
	cert := v.Credentials.Leaf()
	if !cert.Equal(key.replaces) {
		change, err := s.Store.NewKeyChange(v)
		if err != nil {
			return nil, err
		}
		*key = pendingKey{cert, change}
	}
	failed := errors.New("no voter has renewed it")
	for _, voter := range s.liveVoters() {
		a, err := s.ask(ctx, voter, question{Renew: cert.Raw, NewKey: key.change}, changeTimeout)
		if err == nil {
			return a.Renewed, nil
		}
		failed = fmt.Errorf("%w; %s: %w", failed, voter, err)
	}
	return nil, failed
}

func (s *Service) liveVoters() []string {
	return slices.DeleteFunc(s.Members.Voters(), func(voter string) bool { return !s.alive(voter) })
}

// renewFor reissues a peer's valid certificate with the same names, generation and
// lifetime. It keeps the key only if newKey is nil.
func (s *Service) renewFor(ctx context.Context, peer string, der []byte, newKey *keystore.KeyChange) (chain []byte, err error) {
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	public := cert.PublicKey
	if newKey != nil {
		if public, err = newKey.Verify(cert); err != nil {
			return nil, err
		}
	}
	if err := s.checkClock(s.askAll(ctx, s.liveVoters(), question{})); err != nil {
		return nil, err
	}
	allowed := false // the edit runs again if another change comes first
	err = s.change(ctx, keystore.Event{By: "node " + s.Store.Config().Node, Action: keystore.ActionRenewed, About: peer}, func(v *keystore.View, next *keystore.Record) error {
		if v.Unfit != nil {
			return v.Unfit
		}
		now := s.Store.Now()
		id, err := v.Credentials.Verify(cert, now)
		if err != nil {
			return err
		}
		if id.Node != peer {
			return fmt.Errorf("the certificate belongs to %s", id.Node)
		}
		if next.Out[peer] {
			return fmt.Errorf("%s was decommissioned", peer)
		}
		if allowed = allowed || s.allowRenewal(peer, cert); !allowed {
			return fmt.Errorf("%s has renewed its certificate too often; it can retry in a minute", peer)
		}
		issue := successorOf(cert, id, now)
		issue.Voter = transport.CertifiesVoter(cert) || next.Voters[peer]
		chain, err = v.Sign(issue, public)
		next.NoteRenewed(peer, chain, now)
		return err
	})
	return chain, err
}

// successorOf describes a certificate with the same names, generation and lifetime as cert. It
// does not certify a voter.
func successorOf(cert *x509.Certificate, id transport.Identity, now time.Time) transport.IssueConfig {
	return transport.IssueConfig{
		Identity: id, Generation: transport.GenerationOf(cert), NotBefore: now.Add(-provision.Slack), NotAfter: now.Add(lifeOf(cert)),
		// Leave out localhost and the loopback addresses, because the CA adds them
		// when it signs.
		DNSNames: slices.DeleteFunc(slices.Clone(cert.DNSNames), func(name string) bool { return name == "localhost" }),
		IPs:      slices.DeleteFunc(slices.Clone(cert.IPAddresses), func(ip net.IP) bool { return ip.Equal(net.IPv4(127, 0, 0, 1)) || ip.Equal(net.IPv6loopback) }),
	}
}
