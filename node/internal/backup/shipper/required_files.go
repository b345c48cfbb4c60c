package shipper

import (
	"context"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/internal/backup"
)

const parallelFileChecks = 16

// lacksFile reports whether a source's current state needs a game module or a key file that is
// not in the target. Such a state cannot be restored, so it is not uploaded yet. found remembers
// the files that are there.
func lacksFile(ctx context.Context, w *backup.Writer, source Source, found *sync.Map) (bool, error) {
	var checks errgroup.Group
	checks.SetLimit(parallelFileChecks)
	known := func(m backup.Manifest) bool {
		_, ok := found.Load(m.Digest)
		return ok
	}
	for _, m := range source.Requires(known) {
		checks.Go(func() error {
			_, err := w.Stored(ctx, w.NameOf(m))
			if err == nil {
				found.Store(m.Digest, true)
			}
			return err
		})
	}
	if err := checks.Wait(); !backup.IsDamage(err) {
		return false, err
	}
	return true, nil
}

// Requires implements [Source]. It omits a module that this node lacks, because one that the
// cluster has lost must not stop the backup.
func (r Registry) Requires(known func(backup.Manifest) bool) (modules []backup.Manifest) {
	for _, digest := range r.State().Hold().Modules {
		if m := backup.BlobManifest(digest); !known(m) && r.Blobs.Has([32]byte(digest)) {
			modules = append(modules, m)
		}
	}
	return modules
}
