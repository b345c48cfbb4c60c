package repair

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// archiveEvery is how often the archiver checks for old segments.
const archiveEvery = time.Minute

// Archiver moves a journal segment to the archive once its last operation is older
// than After.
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
		if ctx.Err() != nil || errors.Is(err, storage.ErrClosed) || errors.Is(err, storage.ErrFailed) {
			return
		}
		if err != nil && time.Since(logged) > time.Hour {
			logged = time.Now()
			a.Log.Error("could not archive old journal segments; they remain in the data directory", "error", err)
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
			return fmt.Errorf("read the segment's age: %w", err)
		}
		result, err := wallet.DecodeResult(last.Result)
		if err != nil {
			return fmt.Errorf("read the segment's age: %w", err)
		}
		if a.Now().Sub(time.UnixMilli(result.TimeMS)) < a.After {
			return nil
		}
		if err := a.Journal.ArchiveContext(ctx, ref); err != nil {
			return fmt.Errorf("archive the segment: %w", err)
		}
	}
	return nil
}
