package node_test

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/sockets"
)

// TestReload_TakesANewAuthority: a running node changes its certificate for one of another
// authority. Files that do not belong together change nothing.
func TestReload_TakesANewAuthority(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		l := newLoner(t)
		n, _, err := l.start(t, l.cfg)
		must(t, err)
		defer func() { must(t, n.Close()) }()
		next := newAuthority(t)
		issued, err := next.Issue(transport.IssueConfig{
			Identity:  transport.Identity{Region: l.cfg.Region, Node: l.cfg.Node, Role: transport.RoleNode},
			NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(time.Hour),
		})
		must(t, err)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(issued.CAPEM)
		proves := func() error {
			_, err := sockets.Handshake(loopback.Context(t), l.cfg.Addresses.Public, &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13})
			return err
		}
		write := func(path string, content []byte) {
			t.Helper()
			must(t, os.Remove(path))
			must(t, os.WriteFile(path, content, 0o600))
		}
		if proves() == nil {
			t.Fatal("the node has the new certificate before it was issued")
		}
		write(l.cfg.Identity.Cert, issued.CertPEM)
		if err := n.Reload(); err == nil {
			t.Error("took a certificate without its key")
		}
		write(l.cfg.Identity.Key, issued.KeyPEM)
		if err := n.Reload(); err == nil {
			t.Error("took a certificate of an authority that it does not trust")
		}
		if proves() == nil {
			t.Error("a failed change has changed something")
		}
		old, err := os.ReadFile(l.cfg.Identity.CA)
		must(t, err)
		write(l.cfg.Identity.CA, append(old, issued.CAPEM...))
		must(t, n.Reload())
		must(t, proves())
	})
}
