package trust

import (
	"crypto/x509"
	"os"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
)

func TestReissue_StartsAClusterWhoseCertificatesExpired(t *testing.T) {
	tier.CI(t)
	for rotations := range 3 {
		c := newTrio(t)
		for range rotations {
			c.rotate(keystore.KindAuthority)
		}
		c.passed = 100 * day
		now := func() time.Time { return time.Now().Add(c.passed) }
		for node, s := range c.nodes {
			store, err := keystore.Open(s.Store.Config(), now, nil)
			c.must(err)
			if store.ReadIdentity() == nil {
				t.Fatalf("the certificate of %s has not expired", node)
			}
			if file := store.RotatedAuthorityFile(); (file != "") != (rotations > 0) {
				t.Errorf("after %d rotations, the rotated CA key is in %q", rotations, file)
			}
			issued, err := store.Reissue(90 * day)
			c.must(err)
			c.must(provision.SaveIdentity(issued, *store.Config()))
		}
		c.start(c.Voters()...)
		_, err := c.view("a").Credentials.Verify(c.view("b").Credentials.Leaf(), now())
		c.must(err)

		// A client that trusts only the first CA still accepts the node.
		first, err := os.ReadFile(c.folder.CA())
		c.must(err)
		chain, err := os.ReadFile(c.nodes["b"].Store.Config().Identity.Cert)
		c.must(err)
		options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: now()}
		options.Roots.AppendCertsFromPEM(first)
		options.Intermediates.AppendCertsFromPEM(chain)
		certs, err := transport.ParseCertificates(chain)
		c.must(err)
		_, err = certs[0].Verify(options)
		c.must(err)
		c.rotate(keystore.KindAuthority)
	}
}
