package node

import (
	"log/slog"
	"path/filepath"
	"slices"

	"github.com/edgereel/edgereel/internal/keystore"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
)

// logUnwraps writes a line for each of the node's secret files that is unwrapped, until stop
// is called. Other nodes may run in the same process, so it goes by the names of the files.
func logUnwraps(cfg *config.Config, log *slog.Logger) (stop func() error) {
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
