//go:build unix

package e2e

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/binaries"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestLong_Doctor gives each of twenty real clusters one fault. The doctor has to name it
// first; how long that takes is a figure.
func TestLong_Doctor(t *testing.T) {
	tier.Long(t)
	bin := binaries.Path(t, "edgereel-faults")
	signal := func(s syscall.Signal, nodes ...string) func(*hosts) {
		return func(h *hosts) {
			for _, node := range nodes {
				signalPID(h.t, h.pidOf(node), s)
				h.t.Cleanup(func() { _ = h.hand[node].cmd.Process.Kill() })
			}
		}
	}
	inject := func(name string, with map[string]string) func(*hosts) {
		return func(h *hosts) { h.inject("us-1", faults.Fault{Name: name, With: with}) }
	}
	token := func(flags ...string) func(*hosts) {
		return func(h *hosts) {
			h.ok(h.run(append([]string{"cluster", "issue-token", "ann", "--into", "prod/cluster.json"}, flags...)...))
		}
	}
	for _, c := range []struct {
		name, first string
		make        func(*hosts)
	}{
		{"killed", "^node us-1.*no process", signal(syscall.SIGKILL, "us-1")},
		{"stopped", "^node us-1.*no process", signal(syscall.SIGTERM, "us-1")},
		{"frozen", "^node us-1.*does not respond", signal(syscall.SIGSTOP, "us-1")},
		{"no majority", "^node (us|ap)-1.*no process", signal(syscall.SIGKILL, "us-1", "ap-1")},
		{"all down", "^node .*no process", signal(syscall.SIGKILL, founders...)},
		{"clock ahead", "^clock of us-1", inject(faults.ClockJump, map[string]string{"by": "10m"})},
		{"clock behind", "^clock of us-1", inject(faults.ClockJump, map[string]string{"by": "-10m"})},
		{"clock drifts", "^clock of us-1", inject(faults.ClockDrift, map[string]string{"ppm": "400000"})},
		{"disk fills", "^disk of us-1.*free", inject(faults.DiskShort, map[string]string{"left_mb": "100"})},
		{"disk slow", "^disk of us-1.*fsync takes", inject(faults.DiskSlow, map[string]string{"by": "200ms"})},
		{"disk hangs", "^(node|disk of) us-1", inject(faults.DiskHang, nil)},
		{"disk fails", "^node us-1.*no process", inject(faults.FsyncError, nil)},
		{"certificate ends", "^certificate of us-1", func(h *hosts) {
			h.ok(h.runAny("cluster", "certificate", "--config", h.path("us-1", "node.yaml"), "--authority", "prod/ca", "--for", "24h"))
		}},
		{"key provider", "^key.* us-1", func(h *hosts) { h.must(os.Remove(h.path("us-1", secretfile.IdentityFile))) }},
		{"not activated", "^upgrade", func(h *hosts) { h.must(os.WriteFile(h.path("us-1", "data", "upgrade.held"), nil, 0o600)) }},
		{"two voters", "^shard .*2 voters", func(h *hosts) {
			h.ok(h.run("cluster", "revoke", "node", "us-1"))
			h.ok(h.run("cluster", "login"))
		}},
		{"token ended", "^cluster file.*token_expired", token("--role", "auditor", "--all-brands", "--for", "1s")},
		{"token's role", "^cluster file.*wrong_role", token("--role", "studio", "--all-studios")},
		{"token revoked", "^cluster file.*token_revoked", func(h *hosts) {
			h.ok(h.runAny("cluster", "login", h.ok(h.run("cluster", "issue-token", "bob", "--role", "admin", "--login"))))
			h.ok(h.runAny("cluster", "revoke", "holder", "acme", "--tenant", "cluster"))
		}},
		{"other authority", "^cluster file.*not signed by the CA", func(h *hosts) {
			other, err := provision.NewAuthority("prod", time.Now())
			h.must(errors.Join(err, os.WriteFile(provision.Folder(h.dir).CA(), other.CertPEM(), 0o600)))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			h := startHostsOf(t, bin, "faults: {enabled: true}\n")
			p := h.play(1_000_000, 3, "--pause", "50ms")
			defer p.end(t, syscall.SIGKILL)
			p.awaitSteps(3, 3, time.Time{})
			c.make(h)
			began, first := time.Now(), ""
			poll.UntilOrReport(t, func() string { return "the doctor names first: " + first }, 90*time.Second, func() bool {
				var report struct {
					Findings []struct{ Check, Says string }
				}
				if json.Unmarshal([]byte(h.run("doctor", "--json").stdout), &report) == nil && len(report.Findings) > 0 {
					first = report.Findings[0].Check + ": " + report.Findings[0].Says
				}
				return regexp.MustCompile(c.first).MatchString(first)
			})
			t.Logf("%s is named after %.0f s: %s", c.name, time.Since(began).Seconds(), first)
			for _, node := range founders {
				h.hand[node].end(t, syscall.SIGKILL)
			}
		})
	}
}

// inject keeps a fault in a node until the test ends.
func (h *hosts) inject(node string, f faults.Fault) {
	h.t.Helper()
	cfg, err := config.Read(h.path(node, "node.yaml"))
	h.must(err)
	keys, err := keystore.Open(&cfg, time.Now, nil)
	h.must(err)
	caller := faults.Caller{HTTP: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
	caller.Token, err = keys.Issuer().Operator("test", []string{faults.Role}, time.Hour)
	h.must(err)
	heal, err := caller.Hold(h.t.Context(), []string{cfg.Addresses.Admin}, f)
	h.must(err)
	h.t.Cleanup(func() { _ = heal(h.t.Context()) })
}

// TestBundle_PlantedSecrets plants secrets in all that a node is told, and packs the node
// alive and dead.
func TestBundle_PlantedSecrets(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	var secrets []string
	plant := func() string {
		secrets = append(secrets, rand.Text())
		return secrets[len(secrets)-1]
	}
	h := startHostsOf(t, program(t), "# "+plant()+"\ntelemetry: {log_level: debug}\n")
	h.rotate("seeds")
	h.file = h.readFile()
	c := h.reach("eu-1")
	operator := c.Operator(h.file.OperatorToken)
	for range 40 {
		player := plant()
		opened, err := operator.OpenWallet(t.Context(), &edgereelv1.OpenWalletRequest{Player: player, Currency: "EUR", HomeRegion: "eu"})
		h.must(err)
		wallet := opened.GetWallet().GetWallet()
		_, err = operator.Deposit(t.Context(), &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: plant(), AmountMinor: 1, Currency: "EUR"})
		h.must(err)
		issued, err := operator.IssuePlayerToken(t.Context(), &edgereelv1.IssuePlayerTokenRequest{Player: player, Wallet: wallet, TtlSeconds: 60})
		h.must(err)
		_, _ = c.Operator(plant()).GetWallet(t.Context(), wallet, false) // a token that is refused
		secrets = append(secrets, wallet, issued.GetToken())
	}
	cfg, err := config.Read(h.path("eu-1", "node.yaml"))
	h.must(err)
	files, err := cfg.SecretFiles()
	h.must(err)
	for _, file := range append(files, h.path("eu-1", secretfile.IdentityFile)) {
		plain, err := secretfile.Read(file)
		h.must(err)
		secrets = append(append(secrets, string(plain)), secretText.FindAllString(string(plain), -1)...)
	}
	for _, out := range []string{"alive.tar.gz", "dead.tar.gz"} {
		h.ok(h.run("support-bundle", "--config", h.path("eu-1", "node.yaml"), "--out", out))
		for name, content := range unpacked(t, filepath.Join(h.home, out)) {
			for _, s := range secrets {
				if strings.Contains(content, s) || strings.Contains(content, hex.EncodeToString([]byte(s))) || strings.Contains(content, base64.RawStdEncoding.EncodeToString([]byte(s))) {
					t.Errorf("%s of %s holds %q", name, out, s)
				}
			}
		}
		h.hand["eu-1"].end(t, syscall.SIGKILL)
	}
	t.Logf("%d secrets", len(secrets))
}
