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
}

// Peers asks other nodes which files they have, and which they can store.
type Peers interface {
	Has(ctx context.Context, node string, lack leader.Lack) (bool, error)
	HasBlobs(ctx context.Context, node string, digests [][]byte) (bool, error)
	TableLimit(ctx context.Context, node string) (sizeBytes int64, err error)
}
