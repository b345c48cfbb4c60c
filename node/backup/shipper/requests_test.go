package shipper

import (
	"crypto/ed25519"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"
	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/testkit/oldbackup"
	"github.com/edgereel/edgereel/testkit/tier"
)

// run lets time pass. Each shard commits every second under play, and otherwise a clock
// reading once a minute. The registry is idle.
func (c *cluster) run(d time.Duration, playing bool) {
	for range int(d.Seconds()) {
		for _, id := range c.groups()[1:] {
			if playing {
				c.commitTo(id, "")
			} else if time.Now().Second() == int(id-1)*5 {
				c.commitTo(id, clockReading)
			}
		}
		wait.For(c.t.Context(), time.Second)
	}
}

// setLatency puts the target and the other voters on another continent.
func (v *voter) setLatency(roundTrip time.Duration) {
	v.getDelay.Store(int64(roundTrip))
	v.putDelay.Store(int64(roundTrip))
	v.checkpointDelay.Store(int64(2 * roundTrip))
}

func (c *cluster) age() time.Duration { return time.Since(time.UnixMilli(c.open().RestorePointMS)) }

// atRisk returns the age of the oldest operation that a restore would lose.
func (c *cluster) atRisk() (age time.Duration) {
	r := c.open()
	for _, id := range c.groups() {
		chain, err := r.Chain(c.t.Context(), id, backup.Latest)
		must(c.t, err)
		for l := (raft.Log{Index: chain.End.Index}); c.logs[id].GetLog(l.Index+1, &l) == nil; {
			if string(l.Data) != clockReading {
				age = max(age, time.Since(l.AppendedAt))
			}
		}
	}
	return age
}

func TestRequests(t *testing.T) {
	tier.CI(t)
	for _, tc := range []struct {
		votersPerRegion int
		playing         bool
		maxDollars      float64
	}{{1, false, 6}, {2, false, 6}, {1, true, 25}, {2, true, 25}} {
		t.Run(fmt.Sprintf("%d voters, playing %t", 3*tc.votersPerRegion, tc.playing), func(t *testing.T) {
			if tc.votersPerRegion > 1 {
				tier.Long(t)
			}
			synctest.Test(t, func(t *testing.T) {
				// This retention makes every periodic task run within the measurement.
				const period = 30 * time.Minute
				c := newCluster(t, period, twelveShards(tc.votersPerRegion))
				for _, v := range c.voters {
					v.setLatency(250 * time.Millisecond)
				}
				c.run(90*time.Second, tc.playing)
				c.writes.Store(0)
				c.reads.Store(0)
				for range 60 {
					c.run(period/60, tc.playing)
					for name, v := range c.voters {
						for _, id := range c.groups() {
							if st := v.service.Shipper.group(id).status.Load(); st.err != nil || time.Since(time.UnixMilli(st.head.RestorableMS())) > 65*time.Second {
								t.Fatalf("%s reports %+v for group %d", name, st, id)
							}
						}
					}
				}
				writes, reads := c.writes.Load()*int64(24*time.Hour/period), c.reads.Load()*int64(24*time.Hour/period)
				dollars := 30 * (5*float64(writes) + 0.4*float64(reads)) / 1e6
				if t.Logf("%d writes and %d reads a day cost $%.2f a month", writes, reads, dollars); dollars > tc.maxDollars {
					t.Errorf("the limit is $%.2f", tc.maxDollars)
				}
				c.completeBackup(15 * time.Second)
			})
		})
	}
}

// The first operations after an idle time are at risk no longer than others, even if the
// uploading region is lost just then.
func TestTimeAtRisk(t *testing.T) {
	tier.CI(t)
	for _, playing := range []bool{false, true} {
		for phase := range time.Duration(3) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, time.Hour, twelveShards(2))
				for _, v := range c.voters {
					v.setLatency(250 * time.Millisecond)
				}
				c.run((20+phase)*time.Second, playing)
				c.voters["a"].stop()
				c.voters["a+"].stop()
				var worst time.Duration
				for range 15 {
					c.run(time.Second, true)
					worst = max(worst, c.atRisk())
				}
				// The next sample could have been a second worse.
				if t.Logf("playing %t, phase %d: %v at risk", playing, phase, worst); worst > 9*time.Second || c.age() > 5*time.Second {
					t.Errorf("the backup is now %v old", c.age())
				}
			})
		}
	}
}

func TestIdleUploaderIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour)
		c.run(40*time.Second, false)
		c.voters["a"].stop()
		c.run(70*time.Second, false)
		c.wantUploader("b")
		c.voters["b"].stop()
		c.completeBackup(12 * time.Second)
	})
}

func TestSlowCheckpointDoesNotDelayOtherGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour, func(c *cluster) { c.placed = append(c.placed, c.placed[0]) })
		for _, v := range c.voters {
			v.checkpointDelay.Store(int64(20 * time.Second))
		}
		if c.playProtected(70); c.age() > 30*time.Second {
			t.Errorf("the slow group is %v old", c.age())
		}
	})
}

func TestRestoreReadsEachBatchOnce(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour, twelveShards(1))
		c.run(8*time.Minute, true)
		counts := &cluster{}
		r, err := backup.Open(t.Context(), backup.ReaderConfig{Store: &voter{Dir: c.dir, c: counts}, Cluster: "test", Identities: []age.Identity{c.key}})
		must(t, err)
		entries := 0
		for _, id := range c.groups() {
			chain, err := r.Chain(t.Context(), id, backup.Latest)
			must(t, err)
			for _, m := range chain.Entries {
				logs, err := r.Entries(t.Context(), m)
				must(t, err)
				entries += len(logs)
			}
		}
		if reads, lists := counts.reads.Load(), counts.writes.Load(); entries < 12*480 || reads > batchedCount+13*8 || lists > 13*5 {
			t.Errorf("%d entries took %d reads and %d listings", entries, reads, lists)
		}
	})
}

func TestSeriesOfFormat1Continues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour)
		c.playProtected(10)
		for _, v := range c.voters {
			v.stop()
		}
		r, before, key := c.open(), c.head(), ed25519.NewKeyFromSeed(make([]byte, 32))
		_, err := c.voters["a"].service.Shipper.cfg.Writer.Unbatch(t.Context(), 0, before)
		must(t, err)
		before.Serial, before.Batched = 0, backup.Batched{}
		oldbackup.PutHead(t, r.Series, key, 0, before)
		c.remove("test/*/heads")
		c.remove("test/*/batches")
		must(t, c.restore(backup.Latest))

		for _, name := range c.placed[0] {
			c.start(name, c.dir)
		}
		c.playProtected(10)
		oldbackup.PutHead(t, r.Series, key, 0, before) // a late write
		c.playProtected(4)
		_, marked, err := r.OwnHead(t.Context(), 0)
		if after := c.head(); !marked || after.Batched.First == 0 || snapshotMS(after) != snapshotMS(before) {
			t.Errorf("marked: %t, %v; head %+v", marked, err, after)
		}
	})
}

// A successor has only the batches, because its log is compacted.
func TestBatchedEntriesOutliveTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour)
		c.play(30)
		c.voters["a"].stop()
		must(t, c.log.DeleteRange(1, c.last()-5))
		c.playProtected(10)
		wait.For(t.Context(), 21*time.Minute)
		must(t, c.restore(backup.Latest))
		if batches := c.objects("test/" + c.open().ID + "/batches/"); batches > 0 || c.gaps.Load() > 0 || c.head().Snapshot.Index > 8 {
			t.Errorf("%d batches, %d gaps, snapshot %+v", batches, c.gaps.Load(), c.head().Snapshot)
		}
	})
}
