package e2e

import (
	"bytes"
	"fmt"
	"path/filepath"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/storage/journal"
)

// dayPackedShard is the shard that fills a pack.
const dayPackedShard = 1

// packJournal fills a shard's first 64 segments while the players play, and waits until a pack
// has replaced them. Without an archive, it then corrupts a voter's pack and key files.
func (d *day) packJournal() {
	if d.done.has("archive") {
		d.fillPack()
		d.awaitArchivedPack()
		return
	}
	for _, node := range d.voters {
		d.configure(node, dayBulkSettings)
		d.restartNode(node, syscall.SIGTERM)
	}
	d.fillPack()
	for _, node := range d.voters {
		d.await("a pack on "+node, func() error { return d.checkPacked(d.packedJournal(node)) })
	}
	d.corruptPack(d.voters[0])
	d.corruptKinds(d.voters[0], kindsNamed("key file", "key file index"))
}

func (d *day) fillPack() {
	const step = 8 * daySegmentRecords
	for seq := uint64(step); seq <= journal.PackSegments*daySegmentRecords; seq += step {
		d.growJournal(dayPackedShard, seq+1)
		d.fillDisks()
	}
}

func (d *day) packedJournal(node string) string {
	return d.path(node, "data", "journal", "??"+shardDir(dayPackedShard)[2:])
}

// checkPacked returns nil if a directory has the first pack, and none of its segments.
func (d *day) checkPacked(dir string) error {
	packs, segments := d.glob(dir, fmt.Sprintf("%020d-*.pack", 1)), 0
	for i := range journal.PackSegments {
		segments += len(d.glob(dir, fmt.Sprintf("%020d*.seg", i*daySegmentRecords+1)))
	}
	if len(packs) != 1 || segments > 0 {
		return fmt.Errorf("%s has the packs %q and %d of the segments", dir, packs, segments)
	}
	return nil
}

// awaitArchivedPack restarts a voter, whose scrub then packs the segments that were archived one
// by one. The corruption act has made us-1 keep its own.
func (d *day) awaitArchivedPack() {
	node := d.votersExcept("us-1")[0]
	d.awaitArchived(dayPackedShard, (journal.PackSegments-1)*daySegmentRecords+1, []string{node})
	d.restartNode(node, syscall.SIGTERM)
	d.awaitWithin(time.Minute+dayTimeout, "a pack in the archive", func() error { // the scrub begins after a minute
		return d.checkPacked(filepath.Join(d.archiveDir(), shardDir(dayPackedShard), "*"))
	})
}

// corruptPack requires a voter's scrub to find a flipped bit in its pack, and to rewrite the pack.
func (d *day) corruptPack(node string) {
	path := d.glob(d.packedJournal(node), "*.pack")[0]
	intact := readFile(d.t, path)
	d.corruptKinds(node, kindsNamed("journal pack"))
	d.await("the repair of the pack", func() error {
		if !bytes.Equal(readFile(d.t, path), intact) {
			return fmt.Errorf("%s is still corrupt", path)
		}
		return nil
	})
}
