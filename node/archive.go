package node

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

// archiveOf is the folder of a shard in the archive, "" for none. It names no cluster: one
// that is recovered reads on where the old one has written, and digests tell them apart.
func archiveOf(folder string, shard uint32) string {
	if folder != "" {
		return filepath.Join(folder, fmt.Sprintf("%08x", shard))
	}
	return ""
}

// archiver moves the segments of a journal away whose last operation is older than after.
type archiver struct {
	journal *storage.Journal
	after   time.Duration
	now     func() time.Time
	log     *slog.Logger
}

func (a archiver) run(ctx context.Context) {
	told := time.Time{}
	for {
		err := a.archiveOld(ctx)
		if errors.Is(err, storage.ErrClosed) || errors.Is(err, storage.ErrFailed) {
			return
		}
		if err != nil && time.Since(told) > time.Hour {
			told = time.Now()
			a.log.Error("old journal segments stay in the data folder", "error", err)
		}
		if !wait.For(ctx, min(archiveEvery, max(a.after, time.Second))) {
			return
		}
	}
}

func (a archiver) archiveOld(ctx context.Context) error {
	for ctx.Err() == nil {
		ref, ok := a.journal.FirstHere()
		if !ok {
			return nil
		}
		last, err := a.journal.Get(ref.Last)
		if err != nil {
			return fmt.Errorf("read its age: %w", err)
		}
		result, err := wallet.DecodeResult(last.Result)
		if err != nil {
			return fmt.Errorf("read its age: %w", err)
		}
		if a.now().Sub(time.UnixMilli(result.TimeMS)) < a.after {
			return nil
		}
		if err := a.journal.Archive(ref); err != nil {
			return fmt.Errorf("archive it: %w", err)
		}
	}
	return nil
}
