package consensus

import (
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// slowImages is a state machine whose snapshots take their time, before they are written
// or behind that.
type slowImages struct {
	*raft.MockFSM

	before, behind time.Duration
}

type slowImage struct {
	raft.FSMSnapshot

	of slowImages
}

func (s slowImages) Snapshot() (raft.FSMSnapshot, error) {
	image, err := s.MockFSM.Snapshot()
	return slowImage{image, s}, err
}

func (s slowImage) Persist(sink raft.SnapshotSink) error {
	settle(s.of.before)
	err := s.FSMSnapshot.Persist(sink)
	settle(s.of.behind)
	return err
}

// during does something before the first byte is read.
type during struct {
	io.Reader

	once sync.Once
	do   func()
}

func (d *during) Read(b []byte) (int, error) {
	d.once.Do(d.do)
	return d.Reader.Read(b)
}

// TestInstall_OvertakesOwnSnapshot: a follower is at a snapshot of its own while newer ones
// of its leader arrive. It takes in what comes behind those.
func TestInstall_OvertakesOwnSnapshot(t *testing.T) {
	for name, tc := range map[string]struct {
		images slowImages
		amidst bool // its own begins while the leader's arrives
	}{
		"being written":         {images: slowImages{before: 3 * time.Second}},
		"just written":          {images: slowImages{behind: 3 * time.Second}},
		"asked for amidst":      {amidst: true},
		"asked for and written": {images: slowImages{before: 3 * time.Second}, amidst: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tc.images.MockFSM = &raft.MockFSM{}
				// The store in memory knows one snapshot, and forgets it as soon as another one is begun.
				snaps, err := raft.NewFileSnapshotStore(t.TempDir(), 2, io.Discard)
				if err != nil {
					t.Fatal(err)
				}
				l := loneWith(t, prompt{raft.NewInmemStore()}, raft.NewInmemStore(), snaps, tc.images)
				defer l.stop()
				send := func(index, termBefore uint64) {
					t.Helper()
					entry := &raft.AppendEntriesRequest{
						RPCHeader: header("other"), Term: 7, PrevLogEntry: index - 1, PrevLogTerm: termBefore, LeaderCommitIndex: index,
						Entries: []*raft.Log{{Index: index, Term: 7, Type: raft.LogCommand, Data: []byte("x")}},
					}
					var answer raft.AppendEntriesResponse
					if err := l.other.AppendEntries("x", "x", entry, &answer); err != nil || !answer.Success {
						t.Errorf("entry %d: %+v, %v", index, answer, err)
					}
				}
				send(2, 1)
				synctest.Wait()
				own := make(chan error, 1)
				begin := func() {
					go func() { own <- l.Raft.Snapshot().Error() }()
					settle(100 * time.Millisecond)
				}
				if !tc.amidst {
					begin()
				}
				for _, last := range []uint64{50, 60} {
					request, data := snapshotOf("other"), "\x90"
					request.LastLogIndex, request.Size = last, int64(len(data))
					stream := &during{Reader: strings.NewReader(data), do: func() {
						if tc.amidst && last == 50 {
							begin()
						}
					}}
					var installed raft.InstallSnapshotResponse
					if err := l.other.InstallSnapshot("x", "x", request, &installed, stream); err != nil || !installed.Success {
						t.Fatalf("%+v, %v", installed, err)
					}
				}
				t.Logf("its own snapshot: %v", <-own)
				if last := l.Raft.Stats()["last_snapshot_index"]; last != "60" {
					t.Errorf("its newest snapshot ends at %s", last)
				}
				send(61, 7)
			})
		})
	}
}
