//go:build unix

package e2e

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestLong_UpgradeNewTokens shows new tokens to v0.3.0, which must refuse those whose limits it
// cannot enforce. After the upgrade, doctor finds the wide token that v0.3.0 issued to a brand.
func TestLong_UpgradeNewTokens(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	c := startClusterOf(t, released.V030.Program(t), t.TempDir(), nil)
	c.bin = program(t)
	h, s := &hosts{cluster: c}, newScript(c)
	cfg, err := config.Read(filepath.Join(c.dir, "nodes", "eu-west-1", "node.yaml"))
	h.must(err)
	keys, err := seeds.LoadTokens(cfg.Keys.Tokens)
	h.must(err)
	issuer, err := keys.Issuer(cfg.Cluster, time.Now)
	h.must(err)
	expect := func(call, want string) func(string, error) {
		return func(text string, err error) {
			t.Helper()
			s.names["new"] = text
			if _, response := s.call(question{call: call, as: "new", body: `{}`}); err != nil || !strings.Contains(response, want) {
				t.Errorf("%s returned %s, want %s (%v)", call, response, want, err)
			}
		}
	}
	for _, roles := range [][]string{{"support"}, {"auditor", "payments"}, {"operator", "staff-tokens"}} {
		expect("BrandService/ListBrands", "token_invalid")(issuer.Personal("demo", "kim", roles, 0, time.Hour))
		expect("BrandService/ListBrands", "wrong_role")(issuer.Brand("demo", roles, 0, time.Hour))
	}
	expect("BrandService/ListBrands", "wrong_role")(issuer.Brand("demo", []string{"auditor"}, 0, time.Hour))
	expect("BrandService/ListBrands", `"demo"`)(issuer.Brand("demo", []string{"operator"}, 0, time.Hour))
	expect("PlayerService/ListGames", "harbor-lines")(issuer.PlayerBy(token.Claims{Operator: "demo"}, "ann", strings.Repeat("a", 32), 0, time.Hour))

	if shown := h.ok(c.run("wallet", "show", c.file.Players[0].Player)); !strings.Contains(shown, "too old to check") {
		t.Errorf("wallet show does not report that the nodes cannot check play:\n%s", shown)
	}

	wide := h.ok(c.run("cluster", "token", "demo", "--role", "auditor"))
	h.refused(c.run("cluster", "revoke", "holder", "kim", "--unlisted", "--tenant", "studio"), "unknown_field") // it must not revoke every tenant's
	c.upgrade(programRelease, c.bin, "100ms", false)
	h.refused(c.run("cluster", "token", "kim", "--operator", "demo", "--role", "support", "--within", "2s"), "not_activated")
	// Unlike the latest release, v0.3.0 always has an older ledger version, which the hold must keep.
	if _, response := s.call(question{call: "UpgradeService/Hold", body: `{"held":true}`}); !strings.Contains(strings.ReplaceAll(response, " ", ""), `"pending":[1,2,3`) {
		t.Errorf("not every shard waits for the activation: %s", response)
	}
	h.ok(c.run("cluster", "activate", "--approvals", "by-name"))
	expect("TrustService/GetTrust", "trustSeq")(wide, nil)
	if r := c.run("doctor"); !strings.Contains(r.stdout, "reads every brand") {
		t.Errorf("doctor does not report the token:\n%s", r.stdout)
	}
	c.downgradeAfterActivation(released.V030)
}
