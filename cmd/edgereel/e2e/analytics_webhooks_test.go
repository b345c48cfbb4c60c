//go:build unix

package e2e

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// analyticsAs issues a token and returns a function that runs `edgereel analytics` with it.
func (c *cluster) analyticsAs(tokenArgs string) func(args ...string) result {
	c.t.Helper()
	var issued struct{ Token string }
	c.ask(&issued, strings.Fields("cluster issue-token "+tokenArgs)...)
	file, path := c.readFile(), filepath.Join(c.dir, rand.Text()+".json")
	file.OperatorToken = issued.Token
	if err := clusterfile.Write(path, file); err != nil {
		c.t.Fatal(err)
	}
	return func(args ...string) result {
		return c.runAny(append(append([]string{"analytics"}, args...), "--cluster", path)...)
	}
}

// A brand follows the guide while its receiver rejects a deposit. Another brand's webhook has no secret.
func TestAnalytics_ABrandOperatesItsWebhook(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	var repaired atomic.Bool
	var accepted atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var message struct{ Data feedEvent }
		if json.NewDecoder(r.Body).Decode(&message) != nil || message.Data.TransactionID == "odd" && !repaired.Load() {
			http.Error(w, "cannot store this id", http.StatusBadRequest)
		} else if id := message.Data.TransactionID; id == "odd" || id == "plain" {
			accepted.Add(1)
		}
	}))
	defer receiver.Close()
	config := filepath.Join(t.TempDir(), "analytics.yaml")
	write(t, config, fmt.Appendf(nil, `
webhook_state: {url: %q}
webhooks:
  - {name: acme, operator: demo, url: %q, secret: whsec_%s, kinds: [deposit], dead_letters: true}
  - {operator: zenith, url: %[2]q, secret: {file: missing.secret}}
`, t.TempDir(), receiver.URL, strings.Repeat("A", 32)))
	c := startClusterOf(t, program(t), t.TempDir(), nil, "--analytics", config)
	c.ask(new(any), "operator", "create", "zenith", "--jurisdiction", "demo", "--reason", "test")
	for _, id := range []string{"odd", "plain"} {
		c.ask(new(any), "wallet", "deposit", "demo-eu", "--transaction", id, "--amount", "150", "--reason", "test")
	}
	brand := c.analyticsAs("carla --operator demo --role reports --role settings")
	await := func(deposits int64, code int, part string) {
		t.Helper()
		var last result
		poll.UntilOrReport(t, func() string { return fmt.Sprintf("%d deposits have arrived: %+v", accepted.Load(), last) }, 2*time.Minute, func() bool {
			last = brand("webhooks")
			return accepted.Load() == deposits && last.code == code && strings.Contains(last.stdout, part) && !strings.Contains(last.stdout, "zenith")
		})
	}
	await(1, 10, "dead_letters")
	own := filepath.Join(c.dir, "dev-analytics", "analytics.yaml")
	wantReport(t, c.runAny("analytics", "status", "--config", own), 10, "missing.secret")
	wantReport(t, c.runAny("analytics", "deliveries", "--config", own, "--webhook", "acme", "--dead-letters", "--json"), 0, `"transaction_id":"odd"`)
	wantReport(t, c.analyticsAs("omar --operator zenith --role operator")("deliveries", "--webhook", "acme"), 1, "unknown_webhook")
	wantReport(t, c.analyticsAs("rita --operator demo --role reports")("resume", "--webhook", "acme"), 1, "wrong_role")
	wantReport(t, c.run("analytics", "webhooks"), 10, "zenith") // dev's token is also an auditor's
	wantReport(t, c.run("analytics", "resume", "--webhook", "zenith"), 1, "operator demo has no webhook")
	wantReport(t, brand("replay", "--webhook", "acme", "--after", "1:999999"), 1, "ends at sequence")

	repaired.Store(true)
	commands := regexp.MustCompile(`(?m)^edgereel analytics (.*)$`).FindAllStringSubmatch(guideSection(t, "data/change-feed.md", "Operate a webhook"), -1)
	outputs := []string{"dead_letters", "400 cannot store this id", "continues", "dead_letter", "sent again: 1", "continues after"}
	if len(commands) != len(outputs) {
		t.Fatalf("the guide has %d commands, want %d", len(commands), len(outputs))
	}
	for i, command := range commands {
		args, since, replays := strings.Cut(command[1], ` "`)
		words, code := strings.Fields(args), 0
		if replays {
			await(2, 0, "ok")
			words = append(words, strings.TrimSuffix(since, `"`))
		} else if i == 0 {
			code = 10
		}
		wantReport(t, brand(words...), code, outputs[i])
	}
	await(4, 0, "ok")
	wantReport(t, c.run("cluster", "audit-log", "--operator", "demo"), 0, "ResolveDeadLetters")
}
