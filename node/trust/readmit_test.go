package trust

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

func testChallenge() []byte { return bytes.Repeat([]byte{1}, 32) }

// newTrioWithEdge lets voter a list the edge e, which never runs.
func newTrioWithEdge(t *testing.T) *trio {
	c := newTrio(t)
	cfg := c.nodes["a"].Store.Config()
	cfg.Peers = append(cfg.Peers, config.Peer{Node: "e", Region: "a", Public: "e.example:7443"})
	return c
}

// claim signs the challenge with a new, expired certificate from the first CA.
func (c *trio) claim(node string, issue transport.IssueConfig) keystore.Claim {
	c.t.Helper()
	ca, err := transport.LoadAuthority(c.folder.Authority())
	c.must(err)
	issue.Identity = transport.Identity{Region: "a", Node: node, Role: transport.RoleNode}
	issue.NotBefore, issue.NotAfter = time.Now().Add(-999*day), time.Now().Add(-day)
	issued, err := ca.Issue(issue)
	c.must(err)
	pair, err := tls.X509KeyPair(issued.CertPEM, issued.KeyPEM)
	c.must(err)
	signature, err := ecdsa.SignASN1(rand.Reader, pair.PrivateKey.(*ecdsa.PrivateKey), testChallenge())
	c.must(err)
	return keystore.Claim{Node: node, Certificate: issued.CertPEM, Signatures: map[string][]byte{keystore.KeyID(pair.Leaf.RawSubjectPublicKeyInfo): signature}}
}

func (c *trio) refuses(claim keystore.Claim, reason string) {
	c.t.Helper()
	if _, err := c.nodes["a"].readmit(c.t.Context(), claim, testChallenge()); !isRefusal(err) || !strings.Contains(err.Error(), reason) {
		c.t.Errorf("the claim of %q gets %v, want %q", claim.Node, err, reason)
	}
}

func (c *trio) rotateReadmitting() {
	c.t.Helper()
	req := &edgereelv1.RotateRequest{Kind: keystore.KindAuthority, ReadmitStopped: true}
	for range 20 {
		res, err := c.nodes["a"].rotate(c.t.Context(), keystore.Event{}, req)
		c.must(err)
		if res.GetDone() {
			return
		}
		req.Rotation = res.GetRotation()
		c.work()
	}
	c.t.Fatal("the rotation does not finish")
}

// The command of v0.4.0 asks for such a rotation, and reports that the stopped edges are locked out.
func TestReadmit_NotAfterAPlainRotation(t *testing.T) {
	c := newTrioWithEdge(t)
	c.rotate(keystore.KindAuthority)
	c.refuses(c.claim("e", transport.IssueConfig{}), "locked it out")
}

func TestReadmit_NotByResumingAPlainRotation(t *testing.T) {
	c := newTrioWithEdge(t)
	req := &edgereelv1.RotateRequest{Kind: keystore.KindAuthority, Rotation: 1}
	_, err := c.nodes["a"].rotate(t.Context(), keystore.Event{}, req)
	c.must(err)
	c.work()
	req.ReadmitStopped = true
	if res, err := c.nodes["a"].rotate(t.Context(), keystore.Event{}, req); err == nil || !strings.Contains(err.Error(), "cannot readmit") {
		t.Fatalf("the resumed rotation returns %v, %v", res, err)
	}
	c.rotate(keystore.KindAuthority)
	c.refuses(c.claim("e", transport.IssueConfig{}), "locked it out")
}

func TestReadmit_GrantsOnlyAKnownEdgesIdentity(t *testing.T) {
	c := newTrioWithEdge(t)
	renamed := c.claim("x", transport.IssueConfig{})
	renamed.Node = "e"
	c.refuses(renamed, "no such edge")
	c.refuses(keystore.Claim{}, "read the edge's certificate")
	c.refuses(c.claim("b", transport.IssueConfig{}), "voter's rights")
	c.rotateReadmitting()
	voter, err := c.view("b").Claim("b", testChallenge())
	c.must(err)
	c.refuses(voter, "voter's rights")
	c.refuses(c.claim("e", transport.IssueConfig{Voter: true}), "voter's rights")
	c.refuses(c.claim("x", transport.IssueConfig{}), "no such edge")
	c.refuses(c.claim("e", transport.IssueConfig{Generation: 1 << 40}), "revoked")

	a, claim := c.nodes["a"], c.claim("e", transport.IssueConfig{DNSNames: []string{"voter.example"}})
	if _, err := a.readmit(t.Context(), claim, make([]byte, 32)); err == nil {
		t.Error("a claim is accepted on another connection")
	}
	chain, err := a.readmit(t.Context(), claim, testChallenge())
	c.must(err)
	certs, err := transport.ParseCertificates(chain)
	c.must(err)
	if cert := certs[0]; !slices.Equal(cert.DNSNames, []string{"localhost", "e.example"}) || lifeOf(cert) != provision.CertificateLife || time.Until(cert.NotAfter) > 15*time.Minute {
		t.Errorf("the certificate is for %q from %s to %s", cert.DNSNames, cert.NotBefore, cert.NotAfter)
	}
	seq := c.view("a").Record().Seq
	if again, err := a.readmit(t.Context(), claim, testChallenge()); !bytes.Equal(again, chain) || c.view("a").Record().Seq != seq {
		t.Errorf("a retry has another result: %v", err)
	}

	// The key stays on record after its certificate has expired and other nodes have renewed theirs.
	c.passed = 50 * day
	c.work()
	c.refuses(c.claim("e", transport.IssueConfig{}), "lacks the key")
	c.edit(func(next *keystore.Record) { next.RevokeNode("e") })
	c.refuses(c.claim("e", transport.IssueConfig{Generation: c.view("a").Record().Nodes["e"]}), "revoked")
}

func TestReadmit_EndsAfterThreeRotations(t *testing.T) {
	c := newTrioWithEdge(t)
	for range 4 {
		c.rotateReadmitting()
	}
	c.refuses(c.claim("e", transport.IssueConfig{}), "locked it out")
}

func TestReadmit_NotWhileEdgesHaveAVotersRights(t *testing.T) {
	c := newTrioWithEdge(t)
	c.nodes["a"].Trusts = func(string) bool { return true }
	c.refuses(c.claim("e", transport.IssueConfig{}), "voter's rights")
}

func TestReadmit_AdvisesJoiningOnlyAfterARefusal(t *testing.T) {
	response := func(status int, body string) error {
		return responseError(&http.Response{StatusCode: status}, []byte(body))
	}
	refused, silent := response(http.StatusForbidden, "the certificate is revoked"), errors.New("connection refused")
	for name, test := range map[string]struct {
		failures []error
		want     string
	}{
		"refused":             {[]error{silent, refused}, "they refuse it"},
		"one may still agree": {[]error{refused, response(http.StatusServiceUnavailable, "set the clocks")}, "retry"},
		"unreachable":         {[]error{silent}, "check that it can reach"},
	} {
		if got := adviceAfter(test.failures); !strings.Contains(got, test.want) {
			t.Errorf("%s: the advice is %q, want %q", name, got, test.want)
		}
	}
}
