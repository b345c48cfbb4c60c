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

// Below the first mark a node leads nothing that another one can lead; below the second
// it takes no new work and writes no snapshot, so that what is under way can end. Below the
// third it also refuses reads and payouts, which write to the log too. On a small disk each
// mark is a share of its size.
const (
	lowBytes        = 1 << 30
	reserveBytes    = 256 << 20
	criticalBytes   = 64 << 20
	lowDivisor      = 20
	reserveDivisor  = 50
	criticalDivisor = 200
)

// Disk knows how much of the data folder's disk is free. The watcher's goroutine looks;
// the rest reads what it found.
type Disk struct {
	Dir       string
	FreeBytes func(dir string) (free, size uint64, err error)
	Log       *slog.Logger

	low, full, critical atomic.Bool
}

// Check reads the free room again; changed says that it crossed the first mark.
func (d *Disk) Check() (free uint64, changed bool) {
	free, size, err := d.FreeBytes(d.Dir)
	if errors.Is(err, errors.ErrUnsupported) {
		return math.MaxInt64, false
	}
	if err != nil {
		d.Log.Warn("free room of the data folder not known", "error", err)
		return 0, false
	}
	changed = updateBelow(&d.low, free, min(lowBytes, size/lowDivisor))
	if changed && d.low.Load() {
		d.Log.Error("the disk of the data folder is nearly full: this node leads no shard that another can lead", "free_bytes", free, "disk_bytes", size)
	}
	if updateBelow(&d.full, free, min(reserveBytes, size/reserveDivisor)) && d.full.Load() {
		d.Log.Error("the disk of the data folder is full but for a reserve: shards led here take no new work", "free_bytes", free, "disk_bytes", size)
	}
	if updateBelow(&d.critical, free, min(criticalBytes, size/criticalDivisor)) && d.critical.Load() {
		d.Log.Error("the reserve of the data folder's disk is nearly used up: shards led here only end rounds and sessions", "free_bytes", free, "disk_bytes", size)
	}
	return free, changed
}

// updateBelow sets below where free is under a mark, and clears it a quarter above it.
func updateBelow(below *atomic.Bool, free, threshold uint64) (changed bool) {
	was := below.Load()
	now := free < threshold || was && free < threshold+threshold/4
	below.Store(now)
	return was != now
}

// AllowSnapshot keeps the reserve from snapshots.
func (d *Disk) AllowSnapshot() error {
	if d.full.Load() {
		return fmt.Errorf("no snapshot now: the room that is left in %s is for the ledger", d.Dir)
	}
	return nil
}

// AllowSegment keeps downloaded journal segments out of the reserve. It measures the disk
// itself, because a download can fill the reserve between two checks by the watcher.
func (d *Disk) AllowSegment(sizeBytes int64) error {
	free, size, err := d.FreeBytes(d.Dir)
	if err == nil && free < uint64(sizeBytes)+min(reserveBytes, size/reserveDivisor) {
		return fmt.Errorf("only the reserve is left on the disk of %s: enlarge the disk, or set storage.archive to the archive that the other voters share", d.Dir)
	}
	return nil
}

// Low reports whether the last Check found too little space for this node to be a leader.
func (d *Disk) Low() bool { return d.low.Load() }

// Admits reports whether there is enough space for a request. Requests that finish open
// rounds and sessions are always admitted.
func (d *Disk) Admits(request proto.Message) bool {
	if d.full.Load() && leader.BeginsWork(request) {
		return false
	}
	return !d.critical.Load() || leader.EndsWork(request)
}
