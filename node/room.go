package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/membership"
	"github.com/edgereel/edgereel/node/router"
)

// Below the first mark a node leads nothing that another one can lead; below the second
// it takes no new work and writes no snapshot, so that what is under way can end. Below the
// third it also refuses reads and payouts, which write to the log too. On a small disk each
// mark is a share of its size.
const (
	leadBytes = 1 << 30
	workBytes = 256 << 20
	lastBytes = 64 << 20
	leadShare = 20
	workShare = 50
	lastShare = 200
)

// resignEvery is how often a node with little room tries again to have its shards led by
// one that has more.
const resignEvery = 5 * time.Second

// room knows how much of the data folder's disk is free. The watcher's goroutine looks;
// the rest reads what it found.
type room struct {
	dir  string
	free func(dir string) (free, size uint64, err error)
	log  *slog.Logger

	short, full, last atomic.Bool
	resigned          time.Time // by the watcher's goroutine alone
}

// look reads the free room again; changed says that it crossed the first mark.
func (r *room) look() (free uint64, changed bool) {
	free, size, err := r.free(r.dir)
	if errors.Is(err, errors.ErrUnsupported) {
		return math.MaxInt64, false
	}
	if err != nil {
		r.log.Warn("free room of the data folder not known", "error", err)
		return 0, false
	}
	changed = cross(&r.short, free, min(leadBytes, size/leadShare))
	if changed && r.short.Load() {
		r.log.Error("the disk of the data folder is nearly full: this node leads no shard that another can lead", "free_bytes", free, "disk_bytes", size)
	}
	if cross(&r.full, free, min(workBytes, size/workShare)) && r.full.Load() {
		r.log.Error("the disk of the data folder is full but for a reserve: shards led here take no new work", "free_bytes", free, "disk_bytes", size)
	}
	if cross(&r.last, free, min(lastBytes, size/lastShare)) && r.last.Load() {
		r.log.Error("the reserve of the data folder's disk is nearly used up: shards led here only end rounds and sessions", "free_bytes", free, "disk_bytes", size)
	}
	return free, changed
}

// cross sets below where free is under a mark, and clears it a quarter above it.
func cross(below *atomic.Bool, free, mark uint64) (changed bool) {
	was := below.Load()
	now := free < mark || was && free < mark+mark/4
	below.Store(now)
	return was != now
}

// forSnapshot keeps the reserve from snapshots.
func (r *room) forSnapshot() error {
	if r.full.Load() {
		return fmt.Errorf("no snapshot now: the room that is left in %s is for the ledger", r.dir)
	}
	return nil
}

// forSegment keeps downloaded journal segments out of the reserve. It measures the disk
// itself, because a download can fill the reserve between two checks by the watcher.
func (r *room) forSegment(sizeBytes int64) error {
	free, size, err := r.free(r.dir)
	if err == nil && free < uint64(sizeBytes)+min(workBytes, size/workShare) {
		return fmt.Errorf("only the reserve is left on the disk of %s: enlarge the disk, or set storage.archive to the archive that the other voters share", r.dir)
	}
	return nil
}

// lookAtRoom tells what is free, and resigns where that is little.
func (w *watcher) lookAtRoom(ctx context.Context) {
	free, changed := w.room.look()
	w.metrics.Disk(free)
	for id, r := range w.replicas {
		w.metrics.Journal(id, r.journal.Bytes())
	}
	short := w.room.short.Load()
	if changed {
		if err := w.members.UpdateMeta(func(s *membership.Status) { s.Short = short }); err != nil {
			w.log.Warn("short disk not gossiped", "error", err)
		}
	}
	if !short || time.Since(w.room.resigned) < resignEvery {
		return
	}
	for _, r := range w.replicas {
		// Between nodes without room shards would only go round.
		heirs := w.peers.withRoom(r.group.Voters())
		if r.group.Leads() && len(heirs) > 0 {
			w.room.resigned = time.Now()
			w.wg.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, giveWayTimeout)
				defer cancel()
				if err := r.group.GiveTo(ctx, heirs...); err != nil {
					w.log.Warn("a shard is still led by a node with little room", "shard", r.shard.ID, "error", err)
				}
			})
		}
	}
}

// withRoom lists the other voters that are well and have not said that their disk is
// nearly full.
func (p *peers) withRoom(voters []string) (heirs []string) {
	for _, v := range voters {
		if v != p.node && p.Healthy(v) > 0 {
			heirs = append(heirs, v)
		}
	}
	return heirs
}

// roomy refuses new work of a shard while the reserve is all that is left. What is
// decided is answered, and what is open can end.
type roomy struct {
	router.Local
	room *room
	// leads is false where the call has to learn who does, whatever this disk holds.
	leads func() bool
}

// Serve implements router.Local.
func (r roomy) Serve(ctx context.Context, call leader.Call) (proto.Message, error) {
	if call.UnlessDecided == "" && r.room.refuses(call.Request) && r.leads() {
		call.UnlessDecided = string(leader.CodeDiskFull)
	}
	return r.Local.Serve(ctx, call) //nolint:wrapcheck // the shard's own answer
}

func (r *room) refuses(request proto.Message) bool {
	return r.full.Load() && leader.BeginsWork(request) || r.last.Load() && !leader.EndsWork(request)
}
