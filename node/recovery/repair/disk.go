package repair

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/node/leader"
)

// Thresholds of free disk space. Each threshold is min(bytes, disk size / divisor).
//
//   - Below the low threshold, the node transfers leadership if another voter can take
//     it.
//   - Below the reserve threshold, it accepts no new work and writes no snapshots,
//     which leaves space to finish open game rounds.
//   - Below the critical threshold, it also rejects reads and payouts, because they
//     write to the Raft log too.
const (
	lowBytes        = 1 << 30
	reserveBytes    = 256 << 20
	criticalBytes   = 64 << 20
	lowDivisor      = 20
	reserveDivisor  = 50
	criticalDivisor = 200
)

// Disk tracks the free space in the data directory. One goroutine calls Check, and the
// other methods are safe for concurrent use.
type Disk struct {
	Dir       string
	FreeBytes func(dir string) (free, size uint64, err error)
	Log       *slog.Logger

	low, full, critical atomic.Bool
}

// Check measures the free space, and reports whether the result of Low has changed.
func (d *Disk) Check() (free uint64, changed bool) {
	free, size, err := d.FreeBytes(d.Dir)
	if errors.Is(err, errors.ErrUnsupported) {
		return math.MaxInt64, false
	}
	if err != nil {
		d.Log.Warn("could not measure the free space in the data directory", "error", err)
		return 0, false
	}
	changed = updateBelow(&d.low, free, min(lowBytes, size/lowDivisor))
	if changed && d.low.Load() {
		d.Log.Error("the disk is nearly full: this node transfers leadership of every shard that another node can lead", "free_bytes", free, "disk_bytes", size)
	}
	if updateBelow(&d.full, free, min(reserveBytes, size/reserveDivisor)) && d.full.Load() {
		d.Log.Error("only the disk's reserve is left: shards led by this node accept no new work", "free_bytes", free, "disk_bytes", size)
	}
	if updateBelow(&d.critical, free, min(criticalBytes, size/criticalDivisor)) && d.critical.Load() {
		d.Log.Error("the disk's reserve is nearly used up: shards led by this node only finish rounds and sessions", "free_bytes", free, "disk_bytes", size)
	}
	return free, changed
}

// updateBelow sets the flag if the free space is under the threshold, and reports
// whether the flag changed. To avoid flapping, a set flag is not cleared until the
// free space is 25% above the threshold.
func updateBelow(below *atomic.Bool, free, threshold uint64) (changed bool) {
	was := below.Load()
	now := free < threshold || was && free < threshold+threshold/4
	below.Store(now)
	return was != now
}

// AllowSnapshot returns an error if free disk space has fallen below the amount
// reserved for finishing open game rounds.
func (d *Disk) AllowSnapshot() error {
	if d.full.Load() {
		return fmt.Errorf("snapshot skipped: the remaining disk space in %s is reserved for the ledger", d.Dir)
	}
	return nil
}

// HasSpace reports whether a file would leave at least twice the low threshold, so that it
// never keeps a node from leading or accepting work. It takes a fresh measurement, because
// downloads are faster than calls of Check.
func (d *Disk) HasSpace(sizeBytes int64) bool {
	free, size, err := d.FreeBytes(d.Dir)
	return err != nil || free >= uint64(sizeBytes)+2*min(lowBytes, size/lowDivisor)
}

// AllowsPack reports whether there is space for a pack's temporary file. Packing frees more than
// it takes, so it continues until only the reserve is left.
func (d *Disk) AllowsPack() bool { return !d.full.Load() }

// AllowSegment returns an error if there is no space to download a journal segment.
func (d *Disk) AllowSegment(sizeBytes int64) error {
	if !d.HasSpace(sizeBytes) {
		return fmt.Errorf("only the reserve is left on the disk of %s: enlarge the disk, or set storage.archive to the archive that the other voters share", d.Dir)
	}
	return nil
}

// Low reports whether the last Check found too little space for this node to be a leader.
func (d *Disk) Low() bool { return d.low.Load() }

// Full reports whether the last Check found only the reserve, so that the node accepts no new work.
func (d *Disk) Full() bool { return d.full.Load() }

// Admits reports whether there is enough space for a request. Requests that finish open
// rounds and sessions are always admitted.
func (d *Disk) Admits(request proto.Message) bool {
	if d.full.Load() && leader.BeginsWork(request) {
		return false
	}
	return !d.critical.Load() || leader.EndsWork(request)
}
