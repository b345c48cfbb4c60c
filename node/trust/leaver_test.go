package trust

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

func (c *trio) publicKeyOfB() []byte {
	return c.view("b").Credentials.Leaf().RawSubjectPublicKeyInfo
}

func (c *trio) acceptsTokenOf(issuer token.Issuer) bool {
	c.t.Helper()
	store := c.nodes["b"].Store
	issuer.Now = store.Now
	text, err := issuer.Operator("nobody", []string{token.RoleAdmin}, 100*365*day)
	c.must(err)
	claims, err := store.Verify(text)
	return err == nil && !store.Revoked(&claims)
}

// Rotations never write to the files that `cluster init` made, so those files stand for
// the copy that somebody took along.
func TestRotateAuthority_InitDirectoryCannotJoinTheMesh(t *testing.T) {
	c := newTrio(t)
	old, err := transport.LoadConfig{Dir: c.folder.Node("c")}.Read()
	c.must(err)
	oldCA, err := transport.LoadAuthority(c.folder.Authority())
	c.must(err)
	c.rotate(keystore.KindAuthority)
	c.start(c.Voters()...)

	// A node shows its certificate in every handshake.
	shown := &transport.Issued{CAPEM: c.view("a").Authorities, CertPEM: c.view("a").Record().Renewed["c"], KeyPEM: old.KeyPEM}
	if _, err := shown.Credentials(nil); err == nil || shown.CertPEM == nil {
		t.Error("the old private key fits the node's new certificate")
	}
	minted, err := provision.Issue(oldCA, *c.nodes["c"].Store.Config(), time.Now(), day)
	c.must(err)
	for name, issued := range map[string]*transport.Issued{"the old certificate": old, "a new certificate from the old CA": minted} {
		creds, err := issued.Credentials(nil)
		c.must(err)
		if _, err := c.view("a").Credentials.Verify(creds.Leaf(), time.Now()); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestRenewal_NeedsTheCurrentPrivateKey(t *testing.T) {
	c := newTrio(t)
	change, err := c.nodes["b"].Store.NewKeyChange(c.view("b"))
	c.must(err)
	for node, want := range map[string]bool{"b": true, "c": false} {
		if _, err := c.nodes["a"].renewFor(t.Context(), node, c.view("b").Credentials.Leaf().Raw, change); (err == nil) != want {
			t.Errorf("the key of b renews the certificate of %s: %v", node, err)
		}
	}
}

func TestRenewal_SurvivesACrashBeforeTheCertificateIsStored(t *testing.T) {
	c := newTrio(t)
	for range 3 {
		c.passed += 46 * day
		before := c.publicKeyOfB()
		_, err := c.nodes["b"].renew(t.Context(), c.view("b"), &pendingKey{})
		c.must(err)
		c.must(c.nodes["b"].takeFrom(c.registry.State()))
		c.must(c.nodes["b"].Store.SaveRecord())
		c.start("b")
		c.work()
		c.start("b")
		files, _ := filepath.Glob(c.nodes["b"].Store.Path("node-*.key"))
		if same := bytes.Equal(before, c.publicKeyOfB()); same || len(files) != 2 {
			t.Fatalf("the key is unchanged: %t; the key files are %q", same, files)
		}
	}

	// A certificate that an administrator installs replaces the renewed one.
	ca, err := transport.LoadAuthority(c.folder.Authority())
	c.must(err)
	store := c.nodes["b"].Store
	c.must(provision.Renew(ca, *store.Config(), store.Now(), day))
	c.must(store.ReadIdentity())
	if left := store.View().Credentials.NotAfter().Sub(store.Now()); left > day {
		t.Errorf("the node uses a certificate with %s left", left)
	}
}

func TestRenewedKey_IsRepairedFromItsCopy(t *testing.T) {
	c := newTrio(t)
	c.rotate(keystore.KindAuthority)
	want := c.publicKeyOfB()
	files, _ := filepath.Glob(c.nodes["b"].Store.Path("node-*.key"))
	if len(files) != 2 {
		t.Fatalf("the key files are %q", files)
	}
	key, err := secretfile.Read(files[0])
	c.must(err)
	for _, path := range files {
		intact, err := os.ReadFile(path)
		c.must(err)
		c.must(os.WriteFile(path, flipBit(intact, len(intact)/2), 0o600))
		c.start("b")
		c.must(c.nodes["b"].Prepare(t.Context()))
		if repaired, _ := secretfile.Read(path); !bytes.Equal(repaired, key) || !bytes.Equal(c.publicKeyOfB(), want) {
			t.Errorf("%s was not repaired", path)
		}
	}
}

func TestRotateTokens_FormerKeyExpires(t *testing.T) {
	for name, tc := range map[string]struct{ issued, asked, want time.Duration }{
		"by default":                             {want: 90 * day},
		"with the last token that it has signed": {issued: 3650 * day, want: 3650 * day},
		"when the administrator says":            {issued: 3650 * day, asked: day, want: day},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTrio(t)
			former := *c.view("a").Issuer
			issued := keystore.Event{Action: keystore.ActionIssued, About: keystore.DescribeToken("ann", []string{token.RoleAuditor}, time.Now().Add(tc.issued))}
			c.must(c.nodes["a"].change(t.Context(), issued, func(*keystore.View, *keystore.Record) error { return nil }))
			var res *edgereelv1.RotateResponse
			for range 3 {
				var err error
				res, err = c.nodes["a"].rotate(t.Context(), keystore.Event{}, &edgereelv1.RotateRequest{Kind: keystore.KindTokens, Rotation: 1, FormerTtlSeconds: uint32(tc.asked.Seconds())})
				c.must(err)
				c.work()
			}
			if keys := res.GetFormerKeys(); len(keys) != 1 || time.Until(time.UnixMilli(keys[0].GetExpiresAtMs())).Round(time.Hour) != tc.want {
				t.Errorf("the rotation reports %v", res)
			}
			c.start("b")
			for _, c.passed = range []time.Duration{tc.want - time.Hour, tc.want + time.Hour} {
				if got := c.acceptsTokenOf(former); got != (c.passed < tc.want) || !c.acceptsTokenOf(*c.view("a").Issuer) {
					t.Errorf("after %s, the former key is accepted: %t", c.passed, got)
				}
			}
		})
	}
}
