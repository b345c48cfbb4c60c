package repair

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/journal"
)

const (
	// The pauses between two passes. Reading an archive can cost money.
	localRest   = 24 * time.Hour
	archiveRest = 7 * 24 * time.Hour
	// archiveRetry is the pause after a start, and while the archive is unreachable.
	archiveRetry = time.Minute
	// minStepBytes is the least that a step is charged, which limits the rate of requests.
	minStepBytes = 64 << 10
)

// Scrubber verifies the local and the archived segments of all of a node's journals, within
// one budget. A journal reports corrupt segments, and its Raft group replaces them.
type Scrubber struct {
	bytesPerSecond int64
	hasSpace       func() bool
	log            *slog.Logger
	// turn is held by the one scrub that is paying for its last step.
	turn chan struct{}
}

// NewScrubber returns a scrubber whose budget counts uncompressed bytes. hasSpace reports
// whether the disk can take a temporary file.
func NewScrubber(bytesPerSecond int64, hasSpace func() bool, log *slog.Logger) *Scrubber {
	return &Scrubber{bytesPerSecond: bytesPerSecond, hasSpace: hasSpace, log: log, turn: make(chan struct{}, 1)}
}

// Run scrubs one journal until ctx is done or the journal stops. The scrub of the archive also
// packs the segments that were archived one by one.
func (s *Scrubber) Run(ctx context.Context, j Journal) {
	var local sync.WaitGroup
	defer local.Wait()
	local.Go(func() { s.repeat(ctx, localRest, j.ScrubLocal) })
	if !wait.For(ctx, archiveRetry) {
		return
	}
	var logged time.Time
	s.repeat(ctx, archiveRest, func(ctx context.Context) (journal.ScrubStep, error) {
		step, err := j.ScrubArchived(ctx)
		if err == nil && step.LastSeq > 0 && j.mayPack() && s.hasSpace() {
			if failure := s.packArchived(ctx, j, step); failure != nil && ctx.Err() == nil && !hasStopped(failure) && isDue(&logged) {
				s.log.WarnContext(ctx, "could not pack archived journal segments; the next scrub tries again", "error", failure)
			}
		}
		return step, err
	})
}

// repeat runs passes. One that resumes the pass of an earlier process is followed by another at
// once, so that every segment is checked after a start.
func (s *Scrubber) repeat(ctx context.Context, rest time.Duration, next func(context.Context) (journal.ScrubStep, error)) {
	for whole := false; ctx.Err() == nil; {
		step, err := next(ctx)
		if hasStopped(err) {
			return
		}
		s.spend(ctx, func() int64 { return max(step.Bytes, minStepBytes) })
		switch whole = whole || step.Began; {
		case errors.Is(err, journal.ErrArchived):
			wait.For(ctx, archiveRetry)
		case step.Ended && whole:
			wait.For(ctx, rest)
		}
	}
}

// packArchived holds the turn, so that the node converts one pack at a time.
func (s *Scrubber) packArchived(ctx context.Context, j Journal, step journal.ScrubStep) (err error) {
	s.spend(ctx, func() int64 {
		var packed bool
		if packed, err = j.PackArchived(ctx, step.LastSeq); !packed && err == nil {
			return 0
		}
		return 2 * journal.PackSegments * step.Bytes // it reads the segments, and then the pack
	})
	return err
}

// spend runs work when it is this caller's turn, and then waits for as long as the budget takes
// to cover the bytes that work returns.
func (s *Scrubber) spend(ctx context.Context, work func() (bytes int64)) {
	select {
	case s.turn <- struct{}{}:
		wait.For(ctx, time.Duration(float64(work())/float64(s.bytesPerSecond)*float64(time.Second)))
		<-s.turn
	case <-ctx.Done():
	}
}
