package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/edgereel/edgereel/internal/secretfile"
)

// keyProvidersEvery is how often a node has each provider unwrap its keys.
const keyProvidersEvery = time.Minute

type keyProviderGauge interface {
	KeyProvider(name string, up bool)
	KeyProviderGone(name string)
}

// watchKeyProviders tells of a provider that is down before the next start finds out. The
// node itself needs none while it runs. Plain files have no providers, and nothing is told.
func watchKeyProviders(ctx context.Context, list func() ([]string, error), gauge keyProviderGauge, log *slog.Logger) {
	tick := time.NewTicker(keyProvidersEvery)
	defer tick.Stop()
	var before map[string]error
	for {
		now := askKeyProviders(ctx, list, before)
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

// askKeyProviders gives each provider's failure, or nil. The files are looked at anew, since
// they may be rewrapped while the node runs.
func askKeyProviders(ctx context.Context, list func() ([]string, error), before map[string]error) map[string]error {
	paths, unread := list()
	files := secretfile.Probe(ctx, paths)
	// One file that stays locked is enough to stop a start, so no provider counts as up then.
	var locked error
	for _, f := range files {
		unread = errors.Join(unread, f.Err)
		if f.Locked() {
			locked = fmt.Errorf("%w %s: `edgereel node wrap` says why", secretfile.ErrLocked, f.Path)
		}
	}
	now := map[string]error{}
	if unread != nil { // no provider unwraps what cannot be read
		for name := range before {
			now[name] = unread
		}
	}
	for _, a := range secretfile.ByProvider(files) {
		now[a.Provider.Name()] = cmp.Or(now[a.Provider.Name()], a.Err, unread, locked)
	}
	return now
}
