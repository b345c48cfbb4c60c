// Package hostcheck looks at a host before a node is started on it: the node's files, what
// the system lets it have, its disk and clock, and the ways to the other nodes.
//
// It promises that it changes nothing that lasts, and that each finding which is not fine
// says what to do. It does not judge a node that runs: that is what the cluster's status is
// for.
package hostcheck

import (
	"context"
	"slices"
	"time"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/finding"
	"github.com/edgereel/edgereel/node/config"
)

// Run checks the host of a node. Other nodes that do not answer are looked for until wait
// is over.
func Run(ctx context.Context, cfg config.Config, wait time.Duration) []finding.Finding {
	return append(Beside(cfg), network(ctx, cfg, wait)...)
}

// Beside is what can be checked while the node runs.
func Beside(cfg config.Config) []finding.Finding {
	folder := dataFolder(cfg.Data)
	return slices.Concat(keyProviders(cfg), []finding.Finding{certificate(cfg, time.Now()), keys(cfg), syncSpeed(syncTimes(folder))}, archive(cfg.Storage.Archive.Folder), system(folder))
}
