package shipper

import (
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/objectstore"
)

func withCluster(t *testing.T, retention time.Duration, test func(*testing.T, *cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(t, newCluster(t, retention)) })
}

func TestFailover(t *testing.T) {
	for name, fault := range map[string]func(*voter){
		"stopped":      func(v *voter) { v.stop() },
		"diverged":     func(v *voter) { v.unfit.Store(true) },
		"cannot write": func(v *voter) { v.readOnly.Store(true) },
		"hangs":        func(v *voter) { v.putDelay.Store(int64(time.Hour)) },
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
				c.wantUploader("a")
				firstMS := snapshotMS(c.head())
				fault(c.voters["a"])
				c.playProtected(11)
				c.wantUploader("b")
				fault(c.voters["b"])
				c.playProtected(11)
				c.wantUploader("c")
				c.start("a", c.dir)
				c.playProtected(7)
				c.wantUploader("a")
				if got := snapshotMS(c.head()); got == 0 || got != firstMS {
					t.Error("a successor did not resume from the existing snapshot")
				}
			})
		})
	}
}

func TestSlowVoterDoesNotDelayAnother(t *testing.T) {
	withCluster(t, time.Hour, func(_ *testing.T, c *cluster) {
		c.voters["c"].stop()
		c.voters["a"].putDelay.Store(int64(4 * time.Second))
		c.playProtected(40)
	})
}

// All voters upload at once, because none sees the head change in time.
func TestSlowTarget(t *testing.T) {
	withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
		for _, v := range c.voters {
			v.putDelay.Store(int64(3 * time.Second))
		}
		c.play(40)
		must(t, c.restore(backup.Latest))
		nodes := map[string]bool{}
		for m, err := range c.open().Manifests(t.Context(), backup.KindEntries, 0) {
			must(t, err)
			nodes[m.Node] = true
		}
		if len(nodes) < 2 {
			t.Errorf("only %v uploaded", nodes)
		}
		for _, v := range c.voters {
			v.putDelay.Store(0)
		}
		c.play(8)
		c.playProtected(4)
	})
}

func TestSlowSnapshotDoesNotDelayEntries(t *testing.T) {
	withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
		c.voters["a"].snapshotDelay.Store(int64(15 * time.Second))
		requestedMS := time.Now().UnixMilli()
		c.backUpNow()
		c.playProtected(22)
		if c.status("a").GetSnapshotMs() < requestedMS {
			t.Error("the requested snapshot is missing")
		}
	})
}

func TestIdle(t *testing.T) {
	withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
		wait.For(t.Context(), 4*time.Second)
		before := c.objects("")
		wait.For(t.Context(), 90*time.Second)
		if age := time.Since(time.UnixMilli(c.open().RestorePointMS)); c.objects("") != before || age > 10*testInterval {
			t.Errorf("%d objects became %d, and the restore point is %v old", before, c.objects(""), age)
		}
	})
}

func TestAbsentTarget(t *testing.T) {
	for name, compacted := range map[string]bool{"the log still has the entries": false, "the log was compacted": true} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
				beforeMS := time.Now().UnixMilli() - 3000
				must(t, os.Rename(c.dir.Root, c.dir.Root+".away"))
				c.play(10)
				duringMS := time.Now().UnixMilli()
				c.play(10)
				if st := c.status("a"); !strings.Contains(st.GetLastError(), "mount") || st.GetRestorePointMs() > beforeMS+3000 {
					t.Errorf("the status hides the outage: %v", st)
				}
				want, gaps := error(nil), 0
				if compacted {
					want, gaps = backup.ErrGap, 1
					must(t, c.log.DeleteRange(1, c.last()-2))
				}
				must(t, os.Rename(c.dir.Root+".away", c.dir.Root))
				c.play(5)
				c.playProtected(4)
				must(t, c.restore(beforeMS))
				if err := c.restore(duringMS); !errors.Is(err, want) {
					t.Errorf("a restore into the outage gives %v, want %v", err, want)
				}
				head, err := c.open().Head(t.Context(), 0)
				must(t, err)
				windows, err := c.open().Windows(t.Context(), 0, head)
				must(t, err)
				if len(windows) != gaps+1 || windows[0].ToMS < beforeMS || int(c.gaps.Load()) != gaps || c.status("b").GetLastError() != "" {
					t.Errorf("windows %v, %d gaps, status %v", windows, c.gaps.Load(), c.status("b"))
				}
			})
		})
	}
}

// A directory that the hosts do not share must not leave each with part of a backup.
func TestUnsharedDirectory(t *testing.T) {
	withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
		own := objectstore.Dir{Root: t.TempDir()}
		c.start("a", own)
		c.playProtected(10)
		c.dir = own
		c.playProtected(12)
	})
}

func TestOtherHistoryIsNotExtended(t *testing.T) {
	withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
		wait.For(t.Context(), 4*time.Second)
		last := c.last()
		must(t, c.log.StoreLog(&raft.Log{Index: last, Data: []byte("other")}))
		before := c.objects("")
		c.keys.Store(&backup.Keys{KeyIDs: []string{"other"}, TrustSeq: 9})
		c.play(15)
		if c.objects("") != before || c.suspected.Load() != last {
			t.Errorf("%d objects became %d, and the fence was asked about entry %d", before, c.objects(""), c.suspected.Load())
		}
		if st := c.status("a"); st.GetIndex() != last || !strings.Contains(st.GetLastError(), "different data") {
			t.Errorf("status %v", st)
		}
	})
}

func TestRetention(t *testing.T) {
	withCluster(t, 20*time.Second, func(t *testing.T, c *cluster) {
		earlyMS := time.Now().UnixMilli()
		c.keys.Store(&backup.Keys{KeyIDs: []string{"k1", "k2"}, TrustSeq: 1})
		c.play(45)
		must(t, c.restore(earlyMS)) // the only snapshot stays, however old
		for range 6 {
			c.backUpNow()
			c.play(10)
			must(t, c.restore(time.Now().Add(-c.retention).UnixMilli()))
		}
		if err := c.restore(earlyMS); !errors.Is(err, backup.ErrNoBackup) {
			t.Errorf("an expired time gives %v", err)
		}
		series := "test/" + c.open().ID
		if entries, keys := c.objects(series+"/registry/entries/")+c.objects(series+"/batches/"), c.objects(series+"/keys/"); entries > 52 || keys != 2 {
			t.Errorf("%d files of entries and %d of keys remain", entries, keys)
		}
	})
}

func TestNewRecipients(t *testing.T) {
	withCluster(t, 20*time.Second, func(t *testing.T, c *cluster) {
		old := "test/" + c.open().ID + "/"
		c.restartWithNewKey()
		c.play(6)
		c.playProtected(4)
		if c.objects(old+"registry/") == 0 {
			t.Error("the former backup was deleted before it expired")
		}
		wait.For(t.Context(), 2*c.retention)
		if n := c.objects(old) - c.objects(old+"keys/"); n != 0 {
			t.Errorf("%d expired files remain", n)
		}
		c.playProtected(2)
	})
}

func TestReserving(t *testing.T) {
	s := Reserving{Store: objectstore.Dir{Root: t.TempDir()}, FreeBytes: func(string) (uint64, uint64, error) { return 105, 1000, nil }}
	must(t, s.Put(t.Context(), "fits", strings.NewReader("12345")))
	if err := s.Put(t.Context(), "large", strings.NewReader("123456")); err == nil || !strings.Contains(err.Error(), "nearly full") {
		t.Errorf("a write into the reserve gives %v", err)
	}
}

func TestFailingSnapshotsMoveToAnotherVoter(t *testing.T) {
	withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
		c.voters["a"].snapshotsFail.Store(true)
		requestedMS := time.Now().UnixMilli()
		c.backUpNow()
		c.playProtected(45)
		c.wantUploader("b")
		if st := c.status("b"); st.GetSnapshotMs() < requestedMS || st.GetLastError() != "" {
			t.Errorf("status %v", st)
		}
	})
}

func TestFailingSnapshotsStayReported(t *testing.T) {
	withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
		for _, v := range c.voters {
			v.snapshotsFail.Store(true)
		}
		c.backUpNow()
		c.play(12)
		for range 40 {
			if c.play(2); !strings.Contains(c.status("a").GetLastError(), "too large") {
				t.Fatalf("status %v", c.status("a"))
			}
		}
	})
}
