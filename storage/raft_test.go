package storage

import (
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/testkit/raftlog"
)

// TestRaft_CrashAndRestart runs the library on a Group: apply, snapshot with
// compaction, crash, restart, again and again.
func TestRaft_CrashAndRestart(t *testing.T) {
	for _, kind := range kinds {
		t.Run(kind.String(), func(t *testing.T) { crashAndRestart(t, kind) })
	}
}

func crashAndRestart(t *testing.T, kind LogKind) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var voter raftlog.Voter
		for range 4 {
			s := openKind(t, dir, kind)
			g := Synchronous(s.Group(1)) // one voter: nothing to hold
			snaps, err := OpenSnapshots(SnapshotConfig{Dir: s.SnapshotDir(1)})
			if err != nil {
				t.Fatal(err)
			}
			voter.Run(t, g, g, snaps, s.Abandon)
		}
	})
}
