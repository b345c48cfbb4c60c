package shipper

import (
	"context"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/node/registry"
)

const parallelFileChecks = 16

// lacksFile reports whether a source's current state needs a game's file or a key file that is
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

// Requires implements [Source]. It omits a file that this node lacks, because one that the
// cluster has lost must not stop the backup.
func (r Registry) Requires(known func(backup.Manifest) bool) (files []backup.Manifest) {
	for _, digest := range filesInUse(r.State()) {
		if m := backup.BlobManifest(digest); !known(m) && r.Blobs.Has([32]byte(digest)) {
			files = append(files, m)
		}
	}
	return files
}

// filesInUse lists the modules, and then the front ends, rules and signatures, of the releases and
// revisions that are approved or have been played.
func filesInUse(state *registry.State) []registry.Digest {
	files := state.Hold().Modules
	for _, r := range state.ReleasesAndRevisions() {
		if r.Phase == registry.Approved || r.Played {
			files = append(files, r.SignedFiles()...)
		}
	}
	return files
}
