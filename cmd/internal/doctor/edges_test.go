package doctor_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
)

const rotateCA = "cluster rotate authority --readmit-stopped --person ann"

// withStoppedEdges runs three voters, whose plan also has edges that have never started.
func withStoppedEdges(t *testing.T, edges []string, test func(*cluster)) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := planCluster(t, threeRegions, edges)
		c.servesTCP = true
		test(c.run(threeRegions))
	})
}

// patience is how the tests wait for an edge.
var patience = poll.Schedule{Limit: time.Minute, Interval: 100 * time.Millisecond}

func (c *cluster) ready(name string) bool {
	response := httptest.NewRecorder()
	c.running[name].Telemetry.AdminMux().ServeHTTP(response, httptest.NewRequestWithContext(c.t.Context(), http.MethodGet, "/healthz/ready", nil))
	return response.Code == http.StatusOK
}

// scaleOut starts an edge, and plays a round with a client that knows only it and the first CA.
func (c *cluster) scaleOut(edge string) {
	c.t.Helper()
	began := time.Now()
	c.must(c.start(edge))
	patience.Until(c.t, edge, func() bool { return c.ready(edge) })
	c.t.Logf("%s is ready after %s", edge, time.Since(began))
	file, err := clusterfile.Read(c.file)
	c.must(err)
	cfg, err := file.ClientConfig()
	c.must(err)
	cfg.Nodes = []client.Node{{Name: edge, Region: regionOf(edge), Address: c.address(edge)}}
	connected, err := client.New(loopback.Context(c.t), cfg)
	c.must(err)
	defer connected.Close()
	c.asOperator(time.Minute, func(ctx context.Context, o *client.Operator) {
		_, err := o.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: c.wallets[0], TransactionId: "funds", AmountMinor: 10_000, Currency: "EUR"})
		c.must(err)
		issued, err := o.IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{Player: c.regions[0], Wallet: c.wallets[0], TtlSeconds: 600})
		c.must(err)
		session, err := connected.Player(issued.GetToken(), c.wallets[0]).Sit(ctx, games.All()[0].ID, "luck")
		c.must(err)
		_, err = session.Play(ctx, client.Bet{Mode: "base", StakeMinor: 100})
		c.must(err)
	})
}

func (c *cluster) scaleIn(edges ...string) {
	for _, edge := range edges {
		c.must(c.running[edge].Drain(c.t.Context()))
		c.stop(edge)
	}
}

// staysOut starts an edge, which either exits or stays unready, for the given reason.
func (c *cluster) staysOut(edge, reason string) {
	c.t.Helper()
	if err := c.start(edge); err != nil {
		if !strings.Contains(err.Error(), reason) {
			c.t.Errorf("%s exits with %v, want %q", edge, err, reason)
		}
		return
	}
	patience.Until(c.t, reason, func() bool { return strings.Contains(c.running[edge].Log.String(), reason) })
	if c.ready(edge) {
		c.t.Errorf("%s is ready", edge)
	}
	c.stop(edge)
}

// certify replaces a node's files with a certificate from the first CA.
func (c *cluster) certify(cfg config.Config, at time.Time, life time.Duration) {
	ca, err := transport.LoadAuthority(provision.Folder(filepath.Dir(c.file)).Authority())
	c.must(err)
	c.must(provision.Renew(ca, cfg, at, life))
}

// awaitNewKey waits until an edge has stored a certificate that is not for the key in its Secret.
func (c *cluster) awaitNewKey(edge string) *transport.Credentials {
	cfg := c.configs[edge]
	first, err := transport.LoadConfig{Dir: filepath.Dir(cfg.Identity.Key)}.Read()
	c.must(err)
	patience.Until(c.t, "a new key", func() bool {
		chain, missing := os.ReadFile(filepath.Join(cfg.Data, keystore.Folder, transport.CertFile))
		_, mismatch := tls.X509KeyPair(chain, first.KeyPEM)
		return missing == nil && mismatch != nil
	})
	<-time.After(2 * time.Second) // the record is fetched and stored once a second
	store, err := keystore.Open(&cfg, time.Now, nil)
	c.must(err)
	c.must(store.ReadIdentity())
	return store.View().Credentials
}

func TestEdge_ReturnsAfterRotations(t *testing.T) {
	withStoppedEdges(t, []string{"eu-new", "eu-old"}, func(c *cluster) {
		_, token, invited := c.main("cluster", "invite", "eu-joined", "--role", "edge", "--region", "eu", "--address", "127.0.0.1:7100", "--person", "ann", "--cluster", c.file)
		dir := c.t.TempDir()
		if code, _, joined := c.main("node", "join", strings.TrimSpace(token), "--out", dir); code != 0 {
			c.t.Fatal(invited, joined)
		}
		cfg, err := config.Read(filepath.Join(dir, "node.yaml"))
		c.must(err)
		c.configs["eu-joined"] = cfg
		c.certify(c.configs["eu-new"], time.Now().AddDate(-1, 0, 0), provision.CertificateLife)

		c.scaleOut("eu-old")
		c.want(0, "--readmit-stopped): eu-joined, eu-new", rotateCA)
		c.scaleIn("eu-old")
		c.want(0, "eu-old", rotateCA)
		c.want(0, "", rotateCA)
		c.want(0, "", "cluster rotate tokens --person ann")
		c.stop("eu-1")
		for _, edge := range []string{"eu-old", "eu-new", "eu-joined"} {
			c.scaleOut(edge)
			c.want(0, "edge readmitted", "cluster trust")
		}
		if cert := c.awaitNewKey("eu-new").Leaf(); time.Until(cert.NotAfter).Round(time.Hour) != provision.CertificateLife || transport.CertifiesVoter(cert) {
			c.t.Errorf("the edge has a certificate for %s until %s", cert.Subject, cert.NotAfter)
		}
	})
}

func TestEdge_ReturnsAfterItsCertificateExpired(t *testing.T) {
	withStoppedEdges(t, []string{"eu-edge"}, func(c *cluster) {
		c.certify(c.configs["eu-edge"], time.Now().AddDate(-1, 0, 0), 20*time.Second)
		c.scaleOut("eu-edge")
		c.awaitNewKey("eu-edge")
		c.scaleIn("eu-edge")
		<-time.After(21 * time.Second)
		c.scaleOut("eu-edge")
		c.want(0, "", "doctor")

		// What remains without the data directory is a copy of the Secret.
		c.scaleIn("eu-edge")
		c.must(os.RemoveAll(c.configs["eu-edge"].Data))
		c.staysOut("eu-edge", "lacks the key of its newest certificate")
	})
}

func TestEdge_NeedNotRejoinAfterAnOutage(t *testing.T) {
	withStoppedEdges(t, []string{"eu-edge"}, func(c *cluster) {
		c.certify(c.configs["eu-edge"], time.Now().AddDate(-1, 0, 0), time.Hour)
		c.stop("us-1")
		c.stop("ap-1")
		said := fmt.Sprint(c.start("eu-edge"))
		if !strings.Contains(said, "eu-1: 503 ") || !strings.Contains(said, "retry when the cluster is healthy") || strings.Contains(said, "join it again") {
			c.t.Errorf("without a quorum, the edge exits with: %s", said)
		}
		c.run([]string{"us-1", "ap-1"})
		c.scaleOut("eu-edge")
	})
}

func TestEdge_StaysOutIfRevokedOrLockedOut(t *testing.T) {
	withStoppedEdges(t, []string{"eu-revoked", "eu-stopped", "eu-running"}, func(c *cluster) {
		c.want(0, "", "cluster revoke node eu-revoked --person ann")
		c.want(0, "", rotateCA)
		c.staysOut("eu-revoked", "the certificate is revoked")
		c.staysOut("eu-revoked", "they refuse it, so join it again")

		c.scaleOut("eu-running")
		c.awaitNewKey("eu-running")
		c.want(0, "--help`): eu-stopped", "cluster rotate authority --person ann")
		c.staysOut("eu-stopped", "403 Forbidden: the certificate is from another CA, or a rotation has locked it out")
		c.scaleIn("eu-running")
		c.want(0, "", rotateCA)
		c.staysOut("eu-stopped", "403 Forbidden: the certificate is from another CA, or a rotation has locked it out")
		c.scaleOut("eu-running")
	})
}

func TestEdge_AsksOnlyItsOwnVoters(t *testing.T) {
	withStoppedEdges(t, []string{"eu-edge", "eu-other"}, func(c *cluster) {
		c.scaleOut("eu-other")
		cfg := c.configs["eu-edge"]
		c.certify(cfg, time.Now().AddDate(-1, 0, 0), time.Hour)
		misled := cfg
		misled.Peers = slices.Clone(cfg.Peers)
		for i := range c.voters {
			misled.Peers[i].Public = c.address("eu-other")
		}
		c.configs["eu-edge"] = misled
		c.staysOut("eu-edge", "is served by spiffe://prod.edgereel/region/eu/node/eu-other")

		// To an edge of another cluster with the same name, these voters are impostors.
		ca, err := provision.NewAuthority("prod", time.Now())
		c.must(err)
		c.must(provision.Renew(ca, cfg, time.Now().AddDate(-1, 0, 0), time.Hour))
		c.configs["eu-edge"] = cfg
		c.staysOut("eu-edge", "signed by unknown authority")
	})
}

func TestEdge_LimitsConnectionsToItsMemory(t *testing.T) {
	withStoppedEdges(t, []string{"eu-edge"}, func(c *cluster) {
		c.memoryBytes = 148 << 20 // 80 players
		c.stop("eu-1")
		for name, want := range map[string]int{"eu-edge": 160, "eu-1": 170} {
			c.must(c.start(name))
			c.must(c.running[name].Reconfigure(c.configs[name]))
			creds, err := transport.LoadCredentials(transport.LoadConfig{Dir: filepath.Dir(c.configs[name].Identity.CA)})
			c.must(err)
			open := 0
			for range 170 {
				conn, err := loopback.Of(c.t).DialContext(c.t.Context(), "tcp", c.address(name))
				c.must(err)
				c.t.Cleanup(func() { _ = conn.Close() })
				if tls.Client(conn, &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: creds.Roots(), ServerName: "localhost"}).HandshakeContext(c.t.Context()) == nil {
					open++
				}
			}
			if open != want {
				c.t.Errorf("%s accepts %d connections, want %d", name, open, want)
			}
		}
	})
}

func TestEdge_GetsATokenThatVotersReject(t *testing.T) {
	withStoppedEdges(t, []string{"eu-edge"}, func(c *cluster) {
		c.scaleOut("eu-edge")
		c.want(0, "links of eu-edge", "doctor")
		c.want(0, "", "cluster throttled")
		c.want(0, "eu-edge", "cluster upgrade --to 99.0.0 --dry-run")
		c.want(0, "nodes/eu-edge/heap.pprof", "support-bundle --json --cpu-profile 0s --out "+filepath.Join(c.t.TempDir(), "bundle.tar.gz"))

		ctx := loopback.Context(c.t)
		file, err := clusterfile.Read(c.file)
		c.must(err)
		cfg, err := file.ClientConfig()
		c.must(err)
		connected, err := client.New(ctx, cfg)
		c.must(err)
		defer connected.Close()
		at := func(node, token string) *client.NodeCaller {
			caller, err := connected.Node(node, token)
			c.must(err)
			return caller
		}
		issue := func(role string) string {
			issued, err := at("eu-1", file.OperatorToken).IssueToken(ctx, &edgereelv1.IssueTokenRequest{Holder: "ida", Roles: []string{role}, AllBrands: true, TtlSeconds: 600})
			c.must(err)
			return issued.GetToken()
		}
		request := &edgereelv1.LoginRequest{WithEdgeToken: true}
		if _, err := at("eu-1", issue("auditor")).Login(ctx, request); client.CodeOf(err) != "wrong_role" {
			c.t.Errorf("an auditor asks for a token: %v", err)
		}
		signed, err := at("eu-1", issue("admin")).Login(ctx, request)
		c.must(err)
		edge := at("eu-edge", signed.GetEdgeToken())
		_, err = edge.Status(ctx)
		c.must(err)
		_, direct := at("eu-1", signed.GetEdgeToken()).Status(ctx)
		if relayed := edge.Drain(ctx, "eu-1"); client.CodeOf(direct) != "token_wrong_audience" || client.CodeOf(relayed) != "token_wrong_audience" {
			c.t.Errorf("a voter responds to the token with %v, and through the edge with %v", direct, relayed)
		}
		c.want(0, "", "cluster revoke holder ida --person ann")
		patience.Until(c.t, "the copy is revoked", func() bool {
			_, err := edge.Status(ctx)
			return client.CodeOf(err) == "token_revoked"
		})
	})
}
