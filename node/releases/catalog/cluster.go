package catalog

import (
	"context"

	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// Roster reports which nodes vote and which are alive.
type Roster interface {
	Shards() []placement.Shard
	VotersOf(shard uint32, configured []string) []string
	RegistryVoters() []string
	AlivePeers() []string
	// IsStopped reports whether this node's replica of a shard has diverged.
	IsStopped(shard uint32) bool
}

// Peers asks other nodes which files they have, and which modules and versions they support.
type Peers interface {
	Has(ctx context.Context, node string, lack leader.Lack) (bool, error)
	HasBlobs(ctx context.Context, node string, digests [][]byte) (bool, error)
	LedgerVersion(ctx context.Context, node string) (uint8, error)
	RegistryRules(ctx context.Context, node string) (uint32, error)
	TableLimits(ctx context.Context, node string) (format int, sizeBytes int64, err error)
}
