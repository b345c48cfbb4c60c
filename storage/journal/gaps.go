package journal

import (
	"fmt"
	"log/slog"
	"sync/atomic"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// MissingError means that a record is committed, but this replica lacks its segment.
type MissingError struct {
	Shard uint32
	Range Range
	// WrittenOff is set if an administrator has declared the range lost.
	WrittenOff bool
	// Pruned is set if the range precedes the journal's boundary.
	Pruned bool
}

// Error implements error.
func (e *MissingError) Error() string {
	if e.Pruned {
		return fmt.Sprintf("sequences %s of shard %d were deleted after the retention term", e.Range, e.Shard)
	}
	if e.WrittenOff {
		return fmt.Sprintf("sequences %s of shard %d were lost and have been written off", e.Range, e.Shard)
	}
	return fmt.Sprintf("sequences %s of shard %d are missing on this node, and no voter has supplied them yet", e.Range, e.Shard)
}

// WriteOff declares that the segments of a range are lost everywhere.
type WriteOff struct {
	Range Range
	// Digest is that of the range's last segment, or zero if no voter knew it. It keeps
	// the write-off from applying to new records after a restore to an earlier time.
	Digest [32]byte
}

// gapReporter turns a failed read into the right error, and tells Repair what to fetch.
type gapReporter struct {
	logger    *slog.Logger
	shape     segmentShape
	table     *segmentTable
	writeOffs func() []WriteOff
	onDamage  func(SegmentRef)

	repairWanted chan struct{}
	requested    atomic.Uint64 // first sequence of the missing segment that was last read
	copyFound    atomic.Bool   // set by RetryWrittenOff
}

// Unavailable returns the sealed records that are missing or known to be corrupt,
// including those that are written off, but not those that are pruned.
func (j *Journal) Unavailable() Ranges { return j.table.unavailable() }

// markCorrupt marks the sealed segment that contains seq as corrupt if err indicates
// data loss. It returns err, or a *MissingError if the segment is written off.
func (g *gapReporter) markCorrupt(seq uint64, err error) error {
	if disk.IsDataLoss(err) && seq <= g.table.currentBoundary().Seq { // the file was deleted during the read
		return g.missingError(seq)
	}
	if !disk.IsDataLoss(err) || g.table.locationOf(seq) == nowhere {
		return err
	}
	news := g.table.addCorrupt(seq)
	if news {
		g.wakeRepair()
	}
	if g.writtenOff().Contains(seq) {
		return g.missingError(seq)
	}
	if news {
		g.logger.Error("journal segment is corrupt or unreadable", "shard", g.shape.shard, "file", segmentName(g.shape.firstOf(seq)), "error", err)
		if s, _ := g.table.segmentOf(seq); g.onDamage != nil {
			g.onDamage(s.ref)
		}
	}
	return err
}

// describedSegment is like segmentOf, but fails if the segment's reference is unknown.
func (g *gapReporter) describedSegment(seq uint64) (sealedSegment, error) {
	expected := g.table.locationOf(seq) != nowhere
	s, err := g.table.segmentOf(seq)
	if err != nil || s.known() {
		return s, err
	}
	if expected {
		_ = g.markCorrupt(seq, g.shape.indexDamage("neither copy of the index has the segment"))
	}
	return s, g.missingError(seq)
}

// missingError describes the unavailable range around seq, and asks Repair to fetch that
// segment next.
func (g *gapReporter) missingError(seq uint64) error {
	if b := g.table.currentBoundary(); seq <= b.Seq {
		return &MissingError{Shard: g.shape.shard, Range: Range{1, b.Seq}, Pruned: true}
	}
	writtenOff := g.writtenOff()
	if r, ok := writtenOff.find(seq); ok {
		return &MissingError{Shard: g.shape.shard, Range: r, WrittenOff: true}
	}
	r, ok := g.table.unavailable().Without(writtenOff...).find(seq)
	if !ok {
		r = g.shape.rangeOf(seq)
	}
	if first := g.shape.firstOf(seq); g.requested.Swap(first) != first {
		g.wakeRepair()
	}
	return &MissingError{Shard: g.shape.shard, Range: r}
}

// WrittenOff returns the unavailable records that are written off. A write-off never
// hides a record that can be read.
func (j *Journal) WrittenOff() Ranges { return j.gaps.writtenOff() }

func (g *gapReporter) writtenOff() Ranges {
	unavailable := g.table.unavailable()
	if len(unavailable) == 0 || g.writeOffs == nil {
		return nil
	}
	var declared []Range
	for _, w := range g.writeOffs() {
		if s, err := g.table.segmentOf(w.Range.Last); err == nil && (!s.known() || s.ref.Digest == w.Digest) {
			declared = append(declared, w.Range)
		}
	}
	return unavailable.Within(declared...)
}

// RetryWrittenOff makes Repair try the written-off segments now, because a peer has a copy.
func (j *Journal) RetryWrittenOff() { j.gaps.retryWrittenOff() }

func (g *gapReporter) retryWrittenOff() {
	g.copyFound.Store(true)
	g.wakeRepair()
}

// takeRetry reports whether retryWrittenOff was called since the previous call.
func (g *gapReporter) takeRetry() bool { return g.copyFound.Swap(false) }

func (g *gapReporter) wakeRepair() {
	select {
	case g.repairWanted <- struct{}{}:
	default:
	}
}

func (g *gapReporter) wakeups() <-chan struct{} { return g.repairWanted }

func (g *gapReporter) lastRequested() uint64 { return g.requested.Load() }
