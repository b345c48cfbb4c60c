package node

import (
	"log/slog"
	"maps"
	"os"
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
		go watchKeyProviders(t.Context(), func() ([]string, error) { return []string{key}, nil }, gauge, slog.New(slog.NewTextHandler(&log, nil)))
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
