// Package retention deletes history after a term, except under legal holds (PROTOCOL 54).
//
// The trust record holds the term, the holds and each shard's boundary. The registry's leader moves
// a boundary once every voter of the shard has agreed. Each voter then deletes its own files and
// archived objects, and the voter that uploads the shard's backup deletes the segments there.
package retention

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// Record is the retention in the trust record.
type Record interface {
	// Retention returns this node's copy, and Learn brings it up to date if it can.
	Retention() keystore.Retention
	Learn(ctx context.Context) error
	// ChangeRetention commits an edit of the newest retention, or nothing if edit fails.
	ChangeRetention(ctx context.Context, edit func(*keystore.Retention) (keystore.Event, error)) error
}

// Roots is a replica's Merkle tree. See the methods of tree.Tree.
type Roots interface {
	Cover(ctx context.Context, lastSeq uint64) error
	Covered() uint64
	Entries(firstSeq, lastSeq uint64) ([]byte, error)
}

// Replica is one shard on this node.
type Replica struct {
	Journal *journal.Journal
	View    func(func(*wallet.Shard))
	Roots   Roots
}

// The steps that Config.Report names.
const (
	stepAgree  = "agree"
	stepDelete = "delete"
)

// Config configures a Service. All fields except Backup are required.
type Config struct {
	Node   string
	Record Record
	Mesh   meshcall.Mesh
	// Leads reports whether this node leads the registry.
	Leads func() bool
	// Sidelined reports whether the cluster is a test copy, has been replaced or is behind its backup.
	Sidelined func() bool
	// ByToken reports whether approvers are told apart by their tokens.
	ByToken func() bool
	Shards  func() []uint32
	ShardOf func(wallet.ID) uint32
	Voters  func(shard uint32) []string
	// Up reports whether another node is running.
	Up func(node string) bool
	// Backup is nil if this node has no backup target.
	Backup *backup.Writer
	// Report receives whether a step of a shard's pruning keeps failing on this node.
	Report func(shard uint32, step string, failing bool)
	Now    func() time.Time
	Log    *slog.Logger
}

// Service implements the retention calls of HistoryService, and the background work. It is safe for
// concurrent use.
type Service struct {
	cfg Config
	// replicas maps a shard to its *voter while Keep runs.
	replicas sync.Map
}

// New returns a Service.
func New(cfg Config) *Service { return &Service{cfg: cfg} }
