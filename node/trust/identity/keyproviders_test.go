package identity

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/internal/secretfile"
)

type providersUp struct {
	sync.Mutex
	up map[string]bool
}

func (p *providersUp) KeyProvider(name string, up bool) {
	p.Lock()
	defer p.Unlock()
	p.up[name] = up
}

func (p *providersUp) KeyProviderGone(name string) {
	p.Lock()
	defer p.Unlock()
	delete(p.up, name)
}

// Each change is told once, and keys are read and replaced whatever the provider does.
func TestKeyProviders(t *testing.T) {
	key, id := filepath.Join(t.TempDir(), "key"), filepath.Join(t.TempDir(), "id")
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		gauge := &providersUp{up: map[string]bool{}}
		go WatchKeyProviders(t.Context(), func() ([]string, error) { return []string{key}, nil }, gauge, slog.New(slog.NewTextHandler(&log, nil)))
		after := func(err error, want map[string]bool, lines int) {
			t.Helper()
			<-time.After(keyProvidersEvery)
			synctest.Wait()
			gauge.Lock()
			defer gauge.Unlock()
			if err != nil || !maps.Equal(gauge.up, want) || strings.Count(log.String(), "\n") != lines {
				t.Fatalf("%v, %v; want %v and %d lines:\n%s", err, gauge.up, want, lines, &log)
			}
		}
		after(secretfile.Write(key, nil, ""), nil, 0)
		after(secretfile.WriteWrapped(key, nil, id), map[string]bool{"age": true}, 1)
		after(os.Rename(id, id+".away"), map[string]bool{"age": false}, 2)
		after(secretfile.Write(key, []byte("next"), key), map[string]bool{"age": false}, 2)
		after(os.Rename(id+".away", id), map[string]bool{"age": true}, 3)
		after(secretfile.Write(key, nil, ""), nil, 4)
	})
}

// A file that was brought later may have fewer providers than the others. Alert, doctor and
// upgrade take one provider that is up for a node that would start.
func TestKeyProviders_OneLockedFileIsEnough(t *testing.T) {
	var wrapped []byte // this transit keeps the one request that it gets
	transit := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if path.Base(path.Dir(r.URL.Path)) == "encrypt" {
			wrapped, _ = io.ReadAll(r.Body)
			fmt.Fprint(w, `{"data": {"ciphertext": "vault:v1:x"}}`)
		} else {
			fmt.Fprintf(w, `{"data": %s}`, wrapped)
		}
	}))
	defer transit.Close()
	dir := t.TempDir()
	own, brought, id, token := filepath.Join(dir, "own"), filepath.Join(dir, "brought"), filepath.Join(dir, "id"), filepath.Join(dir, "token")
	err := errors.Join(os.WriteFile(token, []byte("t"), 0o600), os.WriteFile(own, nil, 0o600), secretfile.WriteWrapped(brought, nil, id))
	_, rewrap := secretfile.Rewrap(t.Context(), []string{own}, secretfile.Transit{Address: transit.URL, Mount: "transit", Key: "k", TokenFile: token})
	if err := errors.Join(err, rewrap); err != nil {
		t.Fatal(err)
	}
	list := func() ([]string, error) { return []string{own, brought}, nil }
	if now := probeKeyProviders(t.Context(), list, nil); len(now) != 2 || now["age"] != nil || now["transit"] != nil {
		t.Fatalf("with both providers: %v", now)
	}
	if err := os.Remove(id); err != nil {
		t.Fatal(err)
	}
	now := probeKeyProviders(t.Context(), list, nil)
	if now["age"] == nil || now["transit"] == nil || !strings.Contains(now["transit"].Error(), brought) {
		t.Errorf("the node would not start, and its providers say %v", now)
	}
}
