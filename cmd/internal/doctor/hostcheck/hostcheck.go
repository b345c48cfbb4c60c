// Package hostcheck runs preflight checks on a node's host: its files, system limits,
// disk, clock and connectivity to the other nodes.
//
// The checks make no lasting changes, and every warning or failure suggests a fix.
// They do not assess the health of a running node; `edgereel cluster status` does
// that.
package hostcheck

import (
	"context"
	"slices"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/node/config"
)

// Run runs all checks. It retries unreachable peers for up to the given duration.
func Run(ctx context.Context, cfg config.Config, wait time.Duration) []finding.Finding {
	return append(Beside(cfg), network(ctx, cfg, wait)...)
}

// Beside runs the checks that do not need the node's ports, so it can be used while
// the node is running.
func Beside(cfg config.Config) []finding.Finding {
	folder := dataFolder(cfg.Data)
	return slices.Concat(keyProviders(cfg), []finding.Finding{certificate(cfg, time.Now()), keys(cfg), syncSpeed(syncTimes(folder))}, archive(cfg.Storage.Archive.Folder),
		reachable("storage.archive.target", cfg.Storage.Archive.Target), reachable("backup.target", cfg.Backup.Target), system(folder))
}
