package shipper

import (
	"context"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/registry"
)

const parallelFileChecks = 16

// lacksFile reports whether a source's current state needs a game's file or a key file that is
// not in the target. Such a state cannot be restored, so it is not uploaded yet. found remembers
// the files that are there.
func lacksFile(ctx context.Context, w *backup.Writer, source Source, found *sync.Map) (bool, error) {
	return lacksAny(ctx, w, filesToCheck(source, found), found)
}

func filesToCheck(source Source, found *sync.Map) []backup.Manifest {
	return source.Requires(func(m backup.Manifest) bool {
		_, ok := found.Load(m.Digest)
		return ok
	})
}

func lacksAny(ctx context.Context, w *backup.Writer, files []backup.Manifest, found *sync.Map) (bool, error) {
	var checks errgroup.Group
	checks.SetLimit(parallelFileChecks)
	for _, m := range files {
		checks.Go(func() error {
			err := checkStored(ctx, w, m)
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

// checkStored takes another key file under the same number for a missing one. The old hosts of a
// restored area may have uploaded it.
func checkStored(ctx context.Context, w *backup.Writer, m backup.Manifest) error {
	stored, err := w.Stored(ctx, w.NameOf(m))
	if err == nil && stored.Digest != m.Digest {
		return backup.ErrMissingManifest
	}
	return err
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

// heldCheckpoint is a checkpoint whose entries wait for files.
type heldCheckpoint struct {
	at    backup.Position
	files []backup.Manifest
}

// holdBack moves up.at back to a checkpoint whose files are in the target. That may be one of an
// earlier round, because a shard that sheds its keys needs a new file faster than rounds follow.
func (up *update) holdBack(ctx context.Context, source Source) (err error) {
	next, earlier := &up.next, up.held
	latest := &heldCheckpoint{up.at, filesToCheck(source, &up.modules)}
	if next.Waiting, err = lacksAny(ctx, up.Writer, latest.files, &up.modules); err != nil || !next.Waiting {
		return err
	}
	up.at = next.Position
	if earlier != nil && follows(earlier.at, next.Position) && follows(latest.at, earlier.at) {
		if lacks, err := lacksAny(ctx, up.Writer, earlier.files, &up.modules); err != nil || lacks {
			return err
		}
		up.at = earlier.at
	}
	up.held = latest
	return nil
}

func follows(at, earlier backup.Position) bool {
	return at.Index > earlier.Index && at.RestorePointMS >= earlier.RestorePointMS
}
