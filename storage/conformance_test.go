package storage

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/logtest"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/testkit/tier"
)

var kinds = []LogKind{LogBolt, LogSegments}

// openGroup opens a store of a kind; segments lie on a disk in memory that loses
// power at a crash. What a call has not yet made durable is awaited first: the
// suite compares what was acknowledged.
func openGroup(kind LogKind, cache int) logtest.Opener {
	disks := map[string]*memfs.FS{}
	r := rand.New(rand.NewPCG(1, 2))
	return func(dir string) (logtest.Store, func(bool) error, error) {
		if disks[dir] == nil {
			disks[dir] = memfs.New()
		}
		s, err := Open(Config{Dir: dir, Cluster: "c", Node: "n", Log: kind, LogFS: disks[dir], CacheBytes: cache, SegmentBytes: 2 << 10})
		if err != nil {
			return nil, nil, err
		}
		g := s.Group(7)
		return g, func(crash bool) error {
			if !crash {
				return s.Close()
			}
			if err := g.Await(g.Ticket()); err != nil {
				return err
			}
			s.Abandon()
			disks[dir] = disks[dir].Crash(r)
			return nil
		}, nil
	}
}

func TestGroup_Conformance(t *testing.T) {
	for _, kind := range kinds {
		for _, reopen := range []bool{false, true} {
			for _, cache := range []int{1, 300, 1 << 20} {
				t.Run(fmt.Sprintf("%v,reopen=%v,cache=%d", kind, reopen, cache), func(t *testing.T) {
					if reopen && cache != 300 {
						tier.Long(t)
					}
					if reopen || cache != 300 {
						tier.CI(t)
					}
					logtest.Conform(t, openGroup(kind, cache), reopen)
				})
			}
		}
	}
}

// TestLong_ConformanceOnDisk is the same with segments on real files.
func TestLong_ConformanceOnDisk(t *testing.T) {
	tier.Long(t)
	logtest.Conform(t, func(dir string) (logtest.Store, func(bool) error, error) {
		s, err := Open(Config{Dir: dir, Cluster: "c", Node: "n", Log: LogSegments, CacheBytes: 1, SegmentBytes: 2 << 10})
		if err != nil {
			return nil, nil, err
		}
		g := Synchronous(s.Group(7))
		return g, func(crash bool) error {
			if !crash {
				return s.Close()
			}
			s.Abandon()
			return nil
		}, nil
	}, true)
}

func TestGroup_RefusesHoles(t *testing.T) {
	for _, kind := range kinds {
		t.Run(kind.String(), func(t *testing.T) { refusesHoles(t, openKind(t, t.TempDir(), kind)) })
	}
}

func refusesHoles(t *testing.T, s *Store) {
	g := s.Group(1)
	storeLogs(t, g, 1, 10)
	if err := g.DeleteRange(3, 5); !errors.Is(err, ErrMiddle) {
		t.Fatalf("DeleteRange inside the log = %v", err)
	}
	if err := g.StoreLogs([]*raft.Log{{Index: 11}, {Index: 13}}); err == nil {
		t.Fatal("entries with a hole were stored")
	}
	if err := g.StoreLogs([]*raft.Log{{Index: 0}}); err == nil {
		t.Fatal("index 0 was stored")
	}
	storeLogs(t, g, 11, 11) // a refusal does not fail the store
	if !g.IsMonotonic() {
		t.Fatal("raft must remove the old log after a snapshot")
	}
}
