package keyfiles

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// After a failed rebuild, the next one waits rebuildPause times as long as that one took.
const (
	rebuildPause    = 10
	maxRebuildPause = time.Hour
)

// complete gets the files that this replica lacks from the other voters. It then rebuilds those
// that no voter has supplied from the journal. It returns the first failure.
func (k *Keeper) complete(ctx context.Context) (failed error) {
	files := k.files()
	if len(files) == 0 {
		return nil
	}
	k.scrub(ctx, files)
	var lost []wallet.KeyFile
	for _, f := range k.cfg.Dir.Missing(files) {
		if ctx.Err() == nil && k.fetch(ctx, f) != nil {
			lost = append(lost, f)
		}
	}
	if len(lost) == 0 {
		return nil
	}
	// A rebuild can take minutes, so the voters get a second round. They may only be starting.
	mayRebuild, began := k.fetching.failing.Load() && !time.Now().Before(k.rebuildAt), time.Now()
	for _, f := range lost {
		err := k.fetch(ctx, f) // a voter may have returned, or have rebuilt it
		if err != nil && mayRebuild && ctx.Err() == nil {
			if rebuildErr := k.rebuild(ctx, files[:slices.Index(files, f)+1]); rebuildErr != nil {
				err = fmt.Errorf("%w; it cannot be rebuilt: %w", err, rebuildErr)
				k.rebuildAt = time.Now().Add(min(rebuildPause*time.Since(began), maxRebuildPause))
			} else {
				err, began = nil, time.Now()
				k.cfg.Log.WarnContext(ctx, "rebuilt a key file from the journal, because no voter supplied it", "file", k.cfg.Dir.Path(f))
			}
		}
		if err != nil && failed == nil {
			failed = fmt.Errorf("cannot get %s: %w", k.cfg.Dir.Path(f), err)
		}
	}
	return failed
}

// scrub reads one file if it is time to. The time chooses it, so that restarts skip none for long.
func (k *Keeper) scrub(ctx context.Context, files []wallet.KeyFile) {
	if time.Since(k.scrubbed) < scrubEvery-watchEvery {
		return
	}
	k.scrubbed = time.Now()
	f := files[k.scrubbed.UnixMilli()/scrubEvery.Milliseconds()%int64(len(files))]
	if _, err := k.cfg.Dir.Export(f); errors.Is(err, errCorrupt) {
		k.cfg.Log.WarnContext(ctx, "replacing a corrupt key file", "error", err)
	}
}

// rebuild restores the last of the files from the journal.
func (k *Keeper) rebuild(ctx context.Context, files []wallet.KeyFile) error {
	earlier := files[:len(files)-1]
	var b *wallet.KeyFileBuilder
	k.cfg.Group.View(func(sh *wallet.Shard) {
		b = sh.RebuildKeyFile(len(earlier), func(key wallet.ID) (bool, error) {
			hits, err := k.index.locate(earlier, []wallet.ID{key})
			return len(hits) > 0, err
		})
	})
	content, err := fill(ctx, b, k.cfg.Journal.Scan)
	if err != nil {
		return err
	}
	return k.storeMissing(files[len(earlier)], content)
}

// storeMissing stores a file that the shard already names.
func (k *Keeper) storeMissing(f wallet.KeyFile, content []byte) error {
	defer k.indexing.wakeUp()
	return k.store(f, content)
}
