package repair

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// packsVersion is the first ledger version that only binaries which read packs support.
	packsVersion = 7
	// tidyEvery is how often an idle Housekeeper looks for work and probes the archive.
	tidyEvery = 30 * time.Second
	// movesPerRound keeps a long backlog for the archive from delaying packing.
	movesPerRound = 64
)

// Journal is the journal of a local replica.
type Journal struct {
	*journal.Journal
	// Version returns the ledger version that the replica has activated.
	Version func() uint8
}

func (j Journal) mayPack() bool { return j.Version() >= packsVersion }

// Housekeeper packs a node's sealed segments and moves old ones to the archive. It works on
// one pack at a time, which bounds the CPU and the temporary disk space that it uses. All
// exported fields are required.
type Housekeeper struct {
	Journals func() []Journal
	Settings config.Storage
	// HasSpace reports whether the disk can take a temporary file.
	HasSpace func() bool
	// Report publishes whether the archive is unreachable or failed to take a segment.
	Report func(failing bool)
	Now    func() time.Time
	Log    *slog.Logger

	probed                    int // selects the journal that probes the archive
	packLogged, archiveLogged time.Time
}

// Run works until ctx is done.
func (h *Housekeeper) Run(ctx context.Context) {
	idle := tidyEvery
	if archive := h.Settings.Archive; archive.Enabled() {
		idle = min(idle, max(archive.After(), time.Second))
	}
	for {
		began, pause := time.Now(), idle
		if h.round(ctx) {
			pause = min(idle, time.Since(began)) // a backlog takes about half of one CPU
		}
		if !wait.For(ctx, pause) {
			return
		}
	}
}

// round does a bounded amount of work, and reports whether more may be waiting.
func (h *Housekeeper) round(ctx context.Context) (more bool) {
	journals := h.Journals()
	if len(journals) == 0 {
		return false
	}
	queue := make([]candidate, len(journals))
	for i, j := range journals {
		queue[i] = candidate{Journal: j, packing: h.pack(ctx, j)}
		more = more || queue[i].packing
	}
	err := h.probe(ctx, journals)
	if err != nil && ctx.Err() == nil {
		h.Report(true) // an archive that hangs delays the rest of the round by minutes
	}
	if h.Settings.Archive.Enabled() {
		moves, failure := h.archive(ctx, queue)
		more, err = more || moves == movesPerRound, errors.Join(err, failure)
	}
	if ctx.Err() != nil {
		return false
	}
	if h.Report(err != nil); err != nil && isDue(&h.archiveLogged) {
		h.Log.ErrorContext(ctx, "the journal archive is failing; old segments remain in the data directory", "error", err)
	}
	return more
}

// isDue limits a log message to one per hour.
func isDue(logged *time.Time) bool {
	if time.Since(*logged) < time.Hour {
		return false
	}
	*logged = time.Now()
	return true
}

// hasStopped reports whether err means that a journal is closed or has failed, which is
// reported elsewhere.
func hasStopped(err error) bool {
	return errors.Is(err, storage.ErrClosed) || errors.Is(err, storage.ErrFailed)
}

func (h *Housekeeper) pack(ctx context.Context, j Journal) (packed bool) {
	if !j.mayPack() || !h.HasSpace() {
		return false
	}
	packed, err := j.Pack(ctx)
	if err != nil && ctx.Err() == nil && !hasStopped(err) && isDue(&h.packLogged) {
		h.Log.WarnContext(ctx, "could not pack journal segments; will retry", "error", err)
	}
	return packed
}

// probe checks the archive with one request. The journals that depend on it take turns, and
// one that fails is asked again.
func (h *Housekeeper) probe(ctx context.Context, journals []Journal) error {
	if using := slices.DeleteFunc(slices.Clone(journals), func(j Journal) bool { return !j.HasArchived() }); len(using) > 0 {
		journals = using
	}
	err := journals[h.probed%len(journals)].ProbeArchive(ctx)
	if err == nil {
		h.probed++
	}
	return err
}

// candidate is a journal and what it would archive next.
type candidate struct {
	Journal
	// packing is set if the journal may have more to pack. Its single segments then wait, so
	// that archiving does not overtake packing.
	packing bool
	next    journal.Range
	lastOp  time.Time // zero if there is nothing to archive
}

func (c *candidate) refresh() error {
	var ok bool
	c.lastOp = time.Time{}
	if c.next, ok = c.NextToArchive(); !ok || c.packing && c.next.Last-c.next.First < uint64(c.SegmentRecords()) {
		return nil
	}
	last, err := c.Get(c.next.Last)
	if err != nil {
		return fmt.Errorf("read the segment's age: %w", err)
	}
	result, err := wallet.DecodeResult(last.Result)
	if err != nil {
		return fmt.Errorf("read the segment's age: %w", err)
	}
	c.lastOp = time.UnixMilli(result.TimeMS)
	return nil
}

// archive moves the node's oldest history for as long as it is due, or the journals exceed
// storage.local_bytes. A journal that fails does not hold up the others.
func (h *Housekeeper) archive(ctx context.Context, queue []candidate) (moves int, failed error) {
	note := func(err error) {
		if !hasStopped(err) {
			failed = errors.Join(failed, err)
		}
	}
	for i := range queue {
		note(queue[i].refresh())
	}
	for moves < movesPerRound && ctx.Err() == nil {
		var oldest *candidate
		var localBytes int64
		for i := range queue {
			c := &queue[i]
			if localBytes += c.Bytes(); !c.lastOp.IsZero() && (oldest == nil || c.lastOp.Before(oldest.lastOp)) {
				oldest = c
			}
		}
		exceeds := h.Settings.LocalBytes > 0 && localBytes > h.Settings.LocalBytes
		if oldest == nil || !exceeds && h.Now().Sub(oldest.lastOp) < h.Settings.Archive.After() {
			break
		}
		err := oldest.ArchiveRange(ctx, oldest.next)
		if oldest.lastOp = (time.Time{}); err == nil {
			moves, err = moves+1, oldest.refresh()
		}
		note(err)
	}
	return moves, failed
}
