package repair

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// archiveEvery is how often a node looks for segments that are old enough.
const archiveEvery = time.Minute

// ArchiveDir is the folder of a shard in the archive, "" for none. It names no cluster: one
// that is recovered reads on where the old one has written, and digests tell them apart.
func ArchiveDir(dir string, shard uint32) string {
	if dir != "" {
		return filepath.Join(dir, fmt.Sprintf("%08x", shard))
	}
	return ""
}

// Archiver moves the segments of a journal away whose last operation is older than after.
type Archiver struct {
	Journal *storage.Journal
	After   time.Duration
	Now     func() time.Time
	Log     *slog.Logger
}

// Run archives segments until ctx is done, or the journal is closed or has failed.
func (a Archiver) Run(ctx context.Context) {
	logged := time.Time{}
	for {
		err := a.archiveOld(ctx)
		if errors.Is(err, storage.ErrClosed) || errors.Is(err, storage.ErrFailed) {
			return
		}
		if err != nil && time.Since(logged) > time.Hour {
			logged = time.Now()
			a.Log.Error("old journal segments stay in the data folder", "error", err)
		}
		if !wait.For(ctx, min(archiveEvery, max(a.After, time.Second))) {
			return
		}
	}
}

func (a Archiver) archiveOld(ctx context.Context) error {
	for ctx.Err() == nil {
		ref, ok := a.Journal.FirstHere()
		if !ok {
			return nil
		}
		last, err := a.Journal.Get(ref.Last)
		if err != nil {
			return fmt.Errorf("read its age: %w", err)
		}
		result, err := wallet.DecodeResult(last.Result)
		if err != nil {
			return fmt.Errorf("read its age: %w", err)
		}
		if a.Now().Sub(time.UnixMilli(result.TimeMS)) < a.After {
			return nil
		}
		if err := a.Journal.Archive(ref); err != nil {
			return fmt.Errorf("archive it: %w", err)
		}
	}
	return nil
}
