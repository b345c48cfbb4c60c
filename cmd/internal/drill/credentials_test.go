package drill_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func (c *cluster) issue(args ...string) string {
	c.t.Helper()
	return runJSON[struct{ Token string }](c.t, 0, append([]string{"cluster", "issue-token", "--role", "operator", "--cluster", c.file}, args...)...).Token
}

// keysOf returns the key store with which a voter of a directory would start.
func keysOf(t *testing.T, dir string) *keystore.Store {
	t.Helper()
	store := must(keystore.Open(new(must(provision.Folder(dir).Load("eu"))(t)), time.Now, nil))(t)
	check(t, store.ReadIdentity())
	return store
}

func TestTakeover_KeepsCredentials(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l, first := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "prod"), "--out", first)
		c := startCluster(t, first)
		wallet, admin := c.funded(boris), c.token
		player := must(c.IssuePlayerToken(t.Context(), &edgereelv1.IssuePlayerTokenRequest{Wallet: wallet, Player: boris, TtlSeconds: 3600}))(t).GetToken()
		brand, leaver, clerk := c.issue("acme"), c.issue("lea", "--operator", "acme"), c.issue("omar", "--operator", "acme")

		// The casino signs its requests, and never changes its addresses or its CA certificate.
		casino := must(must(clusterfile.Read(c.file))(t).ClientConfig())(t)
		public, private, err := ed25519.GenerateKey(nil)
		check(t, err)
		casino.SigningKey, casino.Budget = func(string) ed25519.PrivateKey { return private }, time.Minute
		keyFile := filepath.Join(t.TempDir(), "signing.pem")
		check(t, os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: must(x509.MarshalPKIXPublicKey(public))(t)}), 0o600))
		c.run("operator", "access", "acme", "--add-key", keyFile)
		wantDeposit := func(bearer, code string) {
			t.Helper()
			conn := must(client.New(loopback.Context(t), casino))(t)
			defer conn.Close()
			_, err := conn.Operator(bearer).Deposit(t.Context(), &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: rand.Text(), AmountMinor: 1, Currency: "EUR"})
			if (err == nil) != (code == "") || err != nil && !strings.Contains(err.Error(), code) {
				t.Errorf("got %v, want %q", err, code)
			}
		}
		wantForeign := func(dir string, bearers ...string) {
			t.Helper()
			for i, bearer := range bearers {
				if _, err := keysOf(t, dir).Verify(bearer); !errors.Is(err, token.ErrWrongAudience) {
					t.Errorf("token %d: %v", i, err)
				}
			}
		}
		before := c.divideTime(wallet)
		c.run("cluster", "revoke", "holder", "acme/lea")
		c.run("cluster", "rotate", "authority")
		c.run("backup", "now")
		c.stop()

		l.refuses(t, cli.ExitUsage, "needs --as takeover", "staging", "--as", "copy", "--keep-credentials")
		old := keysOf(t, first)
		unknownNumber := must(old.Issuer().Numbered("acme", []string{token.RoleOperator}, 1000, time.Hour))(t)
		approval := must(old.Issuer().Approval(must(old.Verify(clerk))(t), token.Payment{Wallet: wallet}, time.Hour))(t)
		second := l.takeOver(t, "--keep-credentials", "--time", before)
		issuedLater := must(old.Issuer().Operator("acme", []string{token.RoleOperator}, time.Hour))(t)
		wantForeign(second, admin, player, approval, unknownNumber, issuedLater)
		theirs, ours := old.View().Credentials, keysOf(t, second).View().Credentials
		if _, err := ours.Verify(theirs.Leaf(), time.Now()); !errors.As(err, &x509.UnknownAuthorityError{}) {
			t.Errorf("the mesh must not trust the CA of an old host: %v", err)
		}

		c = startCluster(t, second)
		wantDeposit(brand, "")
		wantDeposit(clerk, "")
		wantDeposit(leaver, "token_revoked")
		c.run("cluster", "revoke", "holder", "acme/omar")
		c.run("cluster", "rotate", "authority") // which renews the nodes' certificates
		wantDeposit(clerk, "token_revoked")

		// An old host boots at the address of its successor, and dials the other two.
		check(t, c.voters["us"].Close())
		c.start(must(provision.Folder(first).Load("us"))(t))
		for range 3 {
			wantDeposit(brand, "")
		}
		check(t, c.voters["us"].Close())
		c.start(must(provision.Folder(second).Load("us"))(t))
		c.run("backup", "now")
		c.stop()

		wantForeign(l.copy(t).restore(t, "staging", "--as", "copy").dir, brand)
		redone := keysOf(t, l.copy(t).takeOver(t, "--keep-credentials", "--cluster-id", "prod"))
		if !redone.Revoked(new(must(redone.Verify(clerk))(t))) || redone.Revoked(new(must(redone.Verify(brand))(t))) {
			t.Error("a second restore of the first cluster must take its successor's revocations, and no others")
		}
		c = startCluster(t, l.takeOver(t, "--keep-credentials"))
		wantDeposit(brand, "")
		wantDeposit(leaver, "token_revoked")
		wantDeposit(c.issue("lea", "--operator", "acme"), "")
		c.run("cluster", "rotate", "tokens")
		c.run("backup", "now")
		c.stop()
		l.refuses(t, cli.ExitFailed, "prod-3 has other token keys", "prod-4", "--as", "takeover", "--keep-credentials", "--cluster-id", "prod-2")
	})
}
