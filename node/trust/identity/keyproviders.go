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

	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// keyProvidersEvery is how often each key provider is tested.
const keyProvidersEvery = time.Minute

// KeyProviderGauge exports the state of the key providers as metrics.
type KeyProviderGauge interface {
	KeyProvider(name string, up bool)
	KeyProviderGone(name string)
}

// WatchKeyProviders periodically tests that the key providers can decrypt (unwrap) the
// listed key files, until ctx is done. A running node already has its keys in memory,
// so a provider's outage would otherwise go unnoticed until the next start. Nothing is
// reported for plaintext files.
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
				log.Warn("a key provider cannot unwrap keys", "provider", name, "error", err)
			} else if err == nil && (was != nil || !known) {
				log.Info("a key provider is available", "provider", name)
			}
		}
		for name := range before {
			if _, still := now[name]; !still {
				gauge.KeyProviderGone(name)
				log.Info("a key provider is no longer in use", "provider", name)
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

// probeKeyProviders returns each provider's error, which is nil if it works. It reads
// the files each time, because they may be rewrapped while the node runs.
func probeKeyProviders(ctx context.Context, list func() ([]string, error), before map[string]error) map[string]error {
	paths, readErr := list()
	files := secretfile.Probe(ctx, paths)
	// If there is a file that no provider can decrypt, the node would fail to restart.
	// All providers are then reported as down.
	var locked error
	for _, f := range files {
		readErr = errors.Join(readErr, f.Err)
		if f.Locked() {
			locked = fmt.Errorf("%w %s: run `edgereel node wrap` for details", secretfile.ErrLocked, f.Path)
		}
	}
	now := map[string]error{}
	if readErr != nil { // an unreadable file counts against every provider
		for name := range before {
			now[name] = readErr
		}
	}
	for _, a := range secretfile.ByProvider(files) {
		now[a.Provider.Name()] = cmp.Or(now[a.Provider.Name()], a.Err, readErr, locked)
	}
	return now
}

// LogUnwraps logs each unwrapping of one of the node's secret files, until stop is
// called. It filters by path, because other nodes may run in the same process.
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
