package analytics_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/parquetsink"
	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/analytics/webhook"
	"github.com/edgereel/edgereel/internal/wait"
)

func guide(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../docs/reference/analytics.md")
	check(t, err)
	return string(text)
}

// inVirtualTime runs a test in a bubble. Two collections then empty parquet-go's global pools,
// because a codec that was created in the bubble would crash a later test.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	defer runtime.GC()
	defer runtime.GC()
	synctest.Test(t, test)
}

func TestService_ASinkDelaysOnlyItself(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		h, absent, full, working := newHistory(10), newDir(t), newDir(t), newDir(t)
		for _, e := range h.events {
			e.TimeMs = time.Now().UnixMilli()
		}
		check(t, os.Remove(absent.Root))
		obstacle := filepath.Join(full.Root, "events")
		check(t, os.WriteFile(obstacle, nil, 0o600))
		service, stop := start(t,
			analytics.Pipeline{Name: "absent", Feed: h, Sink: parquetsink.New(absent, time.Minute)},
			analytics.Pipeline{Name: "unwritable", Feed: h, Sink: parquetsink.New(full, time.Minute)},
			analytics.Pipeline{Name: "working", Feed: h, Sink: parquetsink.New(working, time.Minute)})
		defer stop()

		wait.For(t.Context(), 10*time.Minute)
		status := service.Status()
		for _, s := range status.Sinks[:2] {
			if status.OK || s.Error == "" || s.Seq != 0 || s.LagMS != 600_000 || s.Failures < 10 || s.Failures > 25 {
				t.Errorf("a failing sink: %+v", s)
			}
		}
		if s := status.Sinks[2]; s.Error != "" || s.Seq != 10 || s.LagMS > 1000 {
			t.Errorf("the working sink: %+v", s)
		}
		metrics := httptest.NewRecorder()
		service.AdminHandler().ServeHTTP(metrics, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
		for _, want := range append(regexp.MustCompile(`edgereel_analytics_\w+`).FindAllString(guide(t), -1), `lag_seconds{shard="1",sink="unwritable"} 600`) {
			if !strings.Contains(metrics.Body.String(), want) {
				t.Errorf("the metrics lack %s", want)
			}
		}

		check(t, os.Mkdir(absent.Root, 0o700))
		check(t, os.Remove(obstacle))
		wait.For(t.Context(), 61*time.Second)
		if status := service.Status(); !status.OK {
			t.Errorf("after the repair: %+v", status)
		}
		wantIDs(t, "the absent sink", storedIDs(t, absent, "events/"), h.ids())
		wantIDs(t, "the unwritable sink", storedIDs(t, full, "events/"), h.ids())
	})
}

func TestService_OperatorsCannotShareASink(t *testing.T) {
	r := newReceiver(t, nil)
	inVirtualTime(t, func(t *testing.T) {
		store := newDir(t)
		for i, operator := range []string{"acme", "rival", "", "acme"} {
			h := newHistory(i + 1)
			service, stop := start(t,
				analytics.Pipeline{Name: "parquet", Feed: h, Operator: operator, Sink: parquetsink.New(store, 0)},
				analytics.Pipeline{Name: "webhook", Feed: h, Operator: operator, Sink: r.sink(t, store, "withdraw")})
			wait.For(t.Context(), time.Minute)
			stop()
			for _, s := range service.Status().Sinks {
				if own := operator == "acme"; (s.Seq == uint64(i+1)) != own || strings.Contains(s.Error, "events of operator acme") == own {
					t.Errorf("operator %q: %+v", operator, s)
				}
			}
		}
	})
}

func TestSettings(t *testing.T) {
	dir := t.TempDir()
	load := func(text string) (*settings.File, error) {
		path := filepath.Join(dir, "analytics.yaml")
		check(t, os.WriteFile(path, []byte("\ufeff"+strings.ReplaceAll(text, "\n", "\r\n")), 0o600))
		return settings.Load(path)
	}
	example := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(guide(t))[1]
	cfg, err := load(example)
	check(t, err)
	t.Setenv("REDIS_URL", "from the environment")
	check(t, os.WriteFile(filepath.Join(dir, "auditor.token"), []byte("\ufefffrom a file\r\n"), 0o600))
	for want, secret := range map[string]settings.Secret{"from a file": cfg.Token, "from the environment": cfg.Redis.URL} {
		if got, err := secret.Read(); got != want {
			t.Errorf("got %q, want %q: %v", got, want, err)
		}
	}
	for _, c := range []struct{ old, replacement, problem string }{
		{"max_length", "maxlen", "maxlen"},
		{"{env:", "{environment:", "{env: NAME}"},
		{"withdraw]", "withdrawal]", `"withdrawal"`},
		{"withdraw]", "release]", `"release"`},
		{"withdraw]", "erase]", `"erase"`},
		{"name: acme", "name: ../acme", "unique name"},
		{"webhook_state", "#", "webhook_state.url"},
		{"cluster:", "operator: rival\ncluster:", "operator rival"},
	} {
		if _, err := load(strings.Replace(example, c.old, c.replacement, 1)); err == nil || !strings.Contains(err.Error(), c.problem) {
			t.Errorf("with %q: got %v, want %q", c.replacement, err, c.problem)
		}
	}
}

func TestService_AMisconfiguredSinkStartsOnceItIsRepaired(t *testing.T) {
	withBrand(t, func(t *testing.T, b *brand) {
		lake, ids := newDir(t), b.ledger.add(1, "deposit")
		b.cfg.Secret = settings.Secret{File: filepath.Join(t.TempDir(), "crm.secret")}
		service, stop := start(t,
			analytics.Pipeline{Name: "crm", Feed: b.ledger, Open: func() (analytics.Sink, error) { return webhook.New(b.cfg, b.store) }},
			analytics.Pipeline{Name: "parquet", Feed: b.ledger, Sink: parquetsink.New(lake, 0)})
		defer stop()
		wantIDs(t, "the requests without a secret", b.within(time.Minute), nil)
		wantError(t, service, "crm.secret")
		wantIDs(t, "the other sink", storedIDs(t, lake, "events/"), ids)
		check(t, os.WriteFile(b.cfg.Secret.File, []byte(newSecret), 0o600))
		wantIDs(t, "the requests with it", b.within(time.Minute), ids)
		wantError(t, service, "")
	})
}
