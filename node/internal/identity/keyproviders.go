package identity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/keystore"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
)

// keyProvidersEvery is how often a node has each provider unwrap its keys.
const keyProvidersEvery = time.Minute

// KeyProviderGauge exports the state of the key providers as metrics.
type KeyProviderGauge interface {
	KeyProvider(name string, up bool)
	KeyProviderGone(name string)
}

// WatchKeyProviders tells of a provider that is down before the next start finds out. The
// node itself needs none while it runs. Plain files have no providers, and nothing is told.
func WatchKeyProviders(ctx context.Context, list func() ([]string, error), gauge KeyProviderGauge, log *slog.Logger) {
	tick := time.NewTicker(keyProvidersEvery)
	defer tick.Stop()
	var before map[string]error
	for {
		now := probeKeyProviders(ctx, list, before)
		if ctx.Err() != nil {
			return
		}
		for name, err := range now {
			gauge.KeyProvider(name, err == nil)
			if was, known := before[name]; err != nil && was == nil {
				log.Warn("a key provider does not unwrap", "provider", name, "error", err)
			} else if err == nil && (was != nil || !known) {
				log.Info("a key provider unwraps", "provider", name)
			}
		}
		for name := range before {
			if _, still := now[name]; !still {
				gauge.KeyProviderGone(name)
				log.Info("a key provider wraps no key any more", "provider", name)
			}
		}
		before = now
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// probeKeyProviders gives each provider's failure, or nil. The files are looked at anew, since
// they may be rewrapped while the node runs.
func probeKeyProviders(ctx context.Context, list func() ([]string, error), before map[string]error) map[string]error {
	paths, readErr := list()
	files := secretfile.Probe(ctx, paths)
	// One file that stays locked is enough to stop a start, so no provider counts as up then.
	var locked error
	for _, f := range files {
		readErr = errors.Join(readErr, f.Err)
		if f.Locked() {
			locked = fmt.Errorf("%w %s: `edgereel node wrap` says why", secretfile.ErrLocked, f.Path)
		}
	}
	now := map[string]error{}
	if readErr != nil { // no provider unwraps what cannot be read
		for name := range before {
			now[name] = readErr
		}
	}
	for _, a := range secretfile.ByProvider(files) {
		now[a.Provider.Name()] = cmp.Or(now[a.Provider.Name()], a.Err, readErr, locked)
	}
	return now
}

// LogUnwraps writes a line for each of the node's secret files that is unwrapped, until stop
// is called. Other nodes may run in the same process, so it goes by the names of the files.
func LogUnwraps(cfg *config.Config, log *slog.Logger) (stop func() error) {
	named := []string{cfg.Identity.Key, cfg.Keys.Seeds, cfg.Keys.Tokens, cfg.Keys.Directory, cfg.Keys.Authority, cfg.Browser.Key}
	rotated := filepath.Join(cfg.Data, keystore.Folder)
	unwatch := secretfile.Watch(func(u secretfile.Use) {
		if slices.Contains(named, u.Path) || filepath.Dir(u.Path) == rotated {
			log.Info("key unwrapped", "file", u.Path, "provider", u.Provider, "remembered", u.Remembered)
		}
	})
	return func() error {
		unwatch()
		return nil
	}
}
