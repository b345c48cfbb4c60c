package repair

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/storage"
)

// The pauses between two segments during background verification.
const (
	localScrubPause   = 50 * time.Millisecond
	archiveScrubPause = time.Minute
)

// Scrub verifies a journal's local segments once, and then archived segments at a low rate
// until ctx is done. The journal reports corrupt segments, and its Raft group replaces them.
func Scrub(ctx context.Context, journal *storage.Journal) {
	_ = journal.VerifyLocal(ctx, func(ctx context.Context) error {
		wait.For(ctx, localScrubPause)
		return ctx.Err()
	})
	for wait.For(ctx, archiveScrubPause) {
		_ = journal.ScrubArchive(ctx)
	}
}
