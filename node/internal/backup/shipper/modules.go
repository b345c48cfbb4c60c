package shipper

import (
	"context"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/internal/backup"
)

const parallelModuleChecks = 16

// lacksModule reports whether a source's current state needs a game module that is not in the
// target. Such a state cannot be restored, so it is not uploaded yet. found remembers the
// modules that are there.
func lacksModule(ctx context.Context, w *backup.Writer, source Source, found *sync.Map) (bool, error) {
	var checks errgroup.Group
	checks.SetLimit(parallelModuleChecks)
	for _, digest := range source.Modules() {
		if _, known := found.Load(digest); !known {
			checks.Go(func() error {
				_, err := w.Stored(ctx, w.NameOf(backup.BlobManifest(digest)))
				if err == nil {
					found.Store(digest, true)
				}
				return err
			})
		}
	}
	if err := checks.Wait(); !backup.IsDamage(err) {
		return false, err
	}
	return true, nil
}

// Modules implements [Source]. It omits a module that this node lacks, because one that the
// cluster has lost must not stop the backup.
func (r Registry) Modules() (digests [][32]byte) {
	for _, digest := range r.State().Hold().Modules {
		if r.Blobs.Has([32]byte(digest)) {
			digests = append(digests, digest)
		}
	}
	return digests
}

// Modules implements [Source].
func (Shard) Modules() [][32]byte { return nil }
