package seglog

import (
	"errors"
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/testkit/raftlog"
)

// patient returns when its writes are durable: a group of one voter commits
// with no acknowledgement that could be held.
type patient struct{ *Group }

func (p patient) StoreLog(l *raft.Log) error { return p.StoreLogs([]*raft.Log{l}) }
func (p patient) StoreLogs(logs []*raft.Log) error {
	return errors.Join(p.Group.StoreLogs(logs), flushed(p.Group))
}

// TestRaft_PowerLossAndRestart runs the library on a Group: apply, snapshot
// with compaction, power loss, restart, again and again.
func TestRaft_PowerLossAndRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs, stable, r := memfs.New(), raft.NewInmemStore(), rand.New(rand.NewPCG(5, 5))
		snaps := raft.NewInmemSnapshotStore()
		var voter raftlog.Voter
		for range 6 {
			l, err := Open(memConfig(fs))
			if err != nil {
				t.Fatal(err)
			}
			voter.Run(t, patient{l.Group(1)}, stable, snaps, l.Abandon)
			fs = fs.Crash(r)
		}
	})
}
