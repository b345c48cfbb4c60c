package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
)

// TestExpiryGauges: a node shows the ends of tokens that another one issued, and that of
// the certificate which it has for browsers now.
func TestExpiryGauges(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		const day = 24 * time.Hour
		address := freeAddrs(t, 1)[0]
		c := newClusterWith(t, func(cfg *config.Config) {
			cfg.Peers[0].Browser = "https://" + address
			if cfg.Node == cfg.Peers[0].Node {
				dir := t.TempDir()
				cfg.Browser = config.Browser{Address: address, Cert: filepath.Join(dir, transport.CertFile), Key: filepath.Join(dir, transport.KeyFile)}
				showToBrowsers(t, cfg)
			}
		})
		endsIn := func(name string, want time.Duration) {
			t.Helper()
			poll.Value(t, name, patience, func(context.Context) (any, error) {
				if left := time.Until(time.Unix(int64(c.scrape(t, 0)[name]), 0)); (left - want).Abs() > 2*time.Hour {
					return nil, fmt.Errorf("%v are left, want %v", left, want)
				}
				return nil, nil
			})
		}
		endsIn("edgereel_authority_expiry_seconds", day)

		cfg := c.configs[0]
		c.issue(t, c.authority, filepath.Dir(cfg.Browser.Cert), transport.Identity{Region: cfg.Region, Node: cfg.Node, Role: transport.RoleNode}, 6*day)
		must(t, c.nodes[0].Reload())
		endsIn("edgereel_browser_certificate_expiry_seconds", 6*day)
		if life := time.Duration(c.scrape(t, 0)["edgereel_browser_certificate_life_seconds"]) * time.Second; life.Round(day) != 6*day {
			t.Errorf("the certificate for browsers lives %v", life)
		}
		if end, shown := c.scrape(t, 2)["edgereel_browser_certificate_expiry_seconds"]; shown {
			t.Errorf("a node without a certificate for browsers has it end at %v", end)
		}

		const auditors = `edgereel_token_expiry_seconds{role="auditor"}`
		admin := edgereelv1connect.NewTrustServiceClient(c.client(2, c.operator))
		poll.Value(t, "a token", patience, func(ctx context.Context) (*edgereelv1.IssueTokenResponse, error) {
			return admin.IssueToken(ctx, &edgereelv1.IssueTokenRequest{
				Holder: "ann", Roles: []string{"auditor"}, AllBrands: true, TtlSeconds: uint32(30 * day / time.Second), Person: "bob", Reason: "an audit",
			})
		})
		endsIn(auditors, 30*day)
		poll.Value(t, "its revocation", patience, func(ctx context.Context) (*edgereelv1.RevokeResponse, error) {
			return admin.Revoke(ctx, &edgereelv1.RevokeRequest{Holder: "ann", Person: "bob", Reason: "it is over"})
		})
		endsIn(auditors, 90*day) // the first token's
	})
}

// TestUnwrapsAreLogged: one line for each wrapped file of the node, and none for the canary.
func TestUnwrapsAreLogged(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		l := newLoner(t)
		files := []string{l.cfg.Identity.Key, l.cfg.Keys.Seeds, l.cfg.Keys.Tokens}
		other, identity := filepath.Join(l.dir, "of another node"), filepath.Join(l.dir, secretfile.IdentityFile)
		_, err := secretfile.Rewrap(t.Context(), files, secretfile.Age{Identity: identity})
		must(t, err)
		must(t, secretfile.WriteWrapped(other, nil, identity))
		n, log, err := l.start(t, l.cfg)
		must(t, err)
		defer func() { must(t, n.Close()) }()
		poll.Value(t, "the canary", patience, func(context.Context) (any, error) {
			if !strings.Contains(log.String(), "a key provider is available") {
				return nil, fmt.Errorf("the log has %s", log)
			}
			return nil, nil
		})
		_, err = secretfile.Read(other)
		must(t, err)
		must(t, n.Close())
		key, err := secretfile.Read(l.cfg.Identity.Key) // not by the node any more
		must(t, err)

		got := map[string]int{}
		for line := range strings.Lines(log.String()) {
			var said struct{ Msg, File, Provider string }
			must(t, json.Unmarshal([]byte(line), &said))
			if said.Msg == "key unwrapped" {
				got[said.Provider+" "+said.File]++
			}
		}
		if want := map[string]int{"age " + files[0]: 1, "age " + files[1]: 1, "age " + files[2]: 1}; !maps.Equal(got, want) {
			t.Errorf("the log tells of %v, want %v", got, want)
		}
		if strings.Contains(log.String(), strings.Fields(string(key))[3]) {
			t.Error("the log has the private key")
		}
	})
}
