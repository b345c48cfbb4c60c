package trust

import (
	"os"
	"os/exec"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/transport"
)

const day = 24 * time.Hour

func TestRotationsOutliveRestarts(t *testing.T) {
	c := newTrio(t)
	for _, kind := range []string{keystore.KindAuthority, keystore.KindAuthority, keystore.KindSeeds, keystore.KindTokens, keystore.KindDirectory} {
		res := c.steps(kind, func() {
			c.start(c.Voters()...)
			c.work()
		})
		if !res.GetDone() || c.view("b").Record().Rotations[kind] != res.GetRotation() {
			t.Fatalf("%s: %v", kind, res)
		}
	}
}

func TestOpenSSLFollowsThreeAuthorities(t *testing.T) {
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Skip(err)
	}
	c := newTrio(t)
	chain := c.nodes["b"].Store.Path(transport.CertFile)
	const crossSignedShown = 3
	for i := range crossSignedShown + 1 {
		c.rotate(keystore.KindAuthority)
		out, err := exec.CommandContext(t.Context(), "openssl", "verify", "-x509_strict", "-purpose", "sslserver", "-CAfile", c.folder.CA(), "-untrusted", chain, chain).CombinedOutput()
		if (err == nil) != (i < crossSignedShown) {
			t.Fatalf("after %d rotations: %s", i+1, out)
		}
	}
}

func TestTheActiveSeedKeySealsWhateverTheClock(t *testing.T) {
	for _, wrong := range []time.Duration{-time.Minute, time.Minute} {
		c := newTrio(t)
		c.wrong["a"] = wrong
		want := c.rotate(keystore.KindSeeds)
		if _, got, err := c.nodes["b"].Store.Seal([32]byte{}, [16]byte{}, 1, 1); got != want {
			t.Errorf("clock off by %s: sealed with %s, want %s: %v", wrong, got, want, err)
		}
	}
}

func TestAWrongClockMakesNoAuthority(t *testing.T) {
	c := newTrio(t)
	c.wrong["a"] = day
	c.steps(keystore.KindAuthority, c.work)
	clear(c.wrong)
	c.rotate(keystore.KindAuthority)
}

func TestAWrongClockSignsNoCertificate(t *testing.T) {
	for _, wrong := range []time.Duration{2 * time.Hour, -45 * day} {
		c := newTrio(t)
		c.passed, c.wrong["a"] = 46*day, wrong
		c.work()
		now := time.Now().Add(c.passed)
		if left := c.view("b").Credentials.NotAfter().Sub(now); left < 89*day {
			t.Errorf("clock off by %s: b has %s left", wrong, left)
		}
		// Connections are judged by these.
		for node, text := range c.view("c").Record().Renewed {
			certs, err := transport.ParseCertificates(text)
			c.must(err)
			if _, err := c.view("c").Credentials.Verify(certs[0], now); err != nil {
				t.Errorf("clock off by %s: %s is cut off: %v", wrong, node, err)
			}
		}
	}
}

func TestANodeRenewsAfterItsClockWasMended(t *testing.T) {
	c := newTrio(t)
	c.wrong["b"] = -day
	c.steps(keystore.KindSeeds, c.work)
	c.nodes["b"].Store.Refresh()
	clear(c.wrong)
	c.rotate(keystore.KindAuthority)
}

func TestAKeyThatAllHaveLostCanBeReplaced(t *testing.T) {
	for _, kind := range []string{keystore.KindTokens, keystore.KindSeeds} {
		c := newTrio(t)
		id := c.rotate(kind)
		for node, s := range c.nodes {
			c.must(os.Remove(s.Store.Path(id + ".key")))
			c.start(node)
		}
		c.rotate(kind)
		c.rotate(keystore.KindAuthority)
	}
}

func TestAKeyWaitsForEveryDisk(t *testing.T) {
	c := newTrio(t)
	c.steps(keystore.KindSeeds, func() {
		for _, s := range c.nodes {
			c.must(s.takeFrom(c.registry.State()))
			c.must(s.Store.SaveRecord())
		}
		c.must(c.nodes["b"].keep(t.Context()))
	})
	if r := c.view("a").Record(); r.Find(keystore.KindSeeds, keystore.Active) != nil || r.Find(keystore.KindSeeds, keystore.Staged) == nil {
		t.Fatalf("c has not fetched the key: %v", r.Keys)
	}
}

func TestARotationFarAheadIsRefused(t *testing.T) {
	c := newTrio(t)
	if res, err := c.nodes["a"].rotate(t.Context(), keystore.Event{}, &edgereelv1.RotateRequest{Kind: keystore.KindAuthority, Rotation: 2027}); err == nil {
		t.Fatalf("2027 rotations have begun: %v", res)
	}
}

func TestANodeThatCannotStoreItsCertificatePauses(t *testing.T) {
	c := newTrio(t)
	c.must(os.MkdirAll(c.nodes["b"].Store.Path(transport.CertFile), 0o700))
	c.steps(keystore.KindAuthority, c.work)
	before, job := c.registry.State().Trust().Seq, c.nodes["b"].renewal()
	for range 5 {
		if job(t.Context()) == nil {
			t.Fatal("a folder is in the certificate's way, yet the job succeeds")
		}
	}
	if n := c.registry.State().Trust().Seq - before; n != 1 {
		t.Fatalf("the whole record was committed %d times", n)
	}
}
