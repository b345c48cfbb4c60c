package catalog

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/canary"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

// CanaryReleases gives the canary watcher access to the registry.
type CanaryReleases struct {
	Registry *registry.Service
	Blobs    *blobs.Store
}

// Leads reports whether this node leads the registry.
func (r CanaryReleases) Leads() bool { return r.Registry.Leads() }

// Canaries returns the releases that are in the canary phase.
func (r CanaryReleases) Canaries() []canary.Canary {
	var list []canary.Canary
	for _, d := range r.Registry.State().AllDesired() {
		if d.Canary == nil {
			continue
		}
		c := canary.Canary{Game: d.Game, Version: d.Canary.Version, Module: wallet.Hash(d.Canary.Digest)}
		if d.Live != nil {
			c.Live = wallet.Hash(d.Live.Digest)
		}
		list = append(list, c)
	}
	return list
}

// Live returns the live and pinned releases of each enabled game. It omits those that have no
// release check report.
func (r CanaryReleases) Live() []canary.Canary {
	var list []canary.Canary
	for _, release := range r.Registry.State().TakingRounds() {
		// Built-in games have no report.
		if release.Phase != registry.Canary && !release.Report.IsZero() {
			list = append(list, canary.Canary{Game: release.Game, Version: release.Version, Module: wallet.Hash(release.Module)})
		}
	}
	return list
}

// Report returns the report of a version's release check. Every node that stores
// release files has the report or is about to download it.
func (r CanaryReleases) Report(_ context.Context, c canary.Canary) ([]byte, error) {
	release := r.Registry.State().Release(c.Game, c.Version)
	if release == nil || release.Report.IsZero() {
		return nil, fmt.Errorf("the registry lists no report of %s", c)
	}
	report, err := r.Blobs.Read(blobs.Digest(release.Report))
	if err != nil {
		return nil, fmt.Errorf("read the report of %s: %w", c, err)
	}
	return report, nil
}

// Rollback rolls back a canary release.
func (r CanaryReleases) Rollback(ctx context.Context, c canary.Canary, reason string) error {
	_, err := r.Registry.Submit(ctx, registry.Op{
		Person: registry.Watcher, Reason: shorten(reason, maxReasonBytes),
		Move: &registry.Move{Game: c.Game, Version: c.Version, To: registry.RolledBack, IfModule: registry.Digest(c.Module)},
	})
	var refusal *registry.Refusal
	if errors.As(err, &refusal) {
		if now := r.Registry.State().Release(c.Game, c.Version); now == nil || now.Phase != registry.Canary {
			return nil // the release has already left the canary phase
		}
	}
	return err
}

// maxReasonBytes is the length limit of a reason in the registry.
const maxReasonBytes = 512

// shorten truncates text to at most the given number of bytes. It drops a partial
// character, because the registry rejects invalid UTF-8.
func shorten(text string, most int) string {
	return strings.ToValidUTF8(text[:min(len(text), most)], "")
}
