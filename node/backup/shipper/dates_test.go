package shipper

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
)

func (c *cluster) now() time.Time { return time.Now().Add(time.Duration(c.ahead.Load())) }

func (c *cluster) awaitTime(ctx context.Context) error {
	for c.timeUnknown.Load() {
		if !wait.For(ctx, time.Second) {
			return ctx.Err()
		}
	}
	return nil
}

func withAShard(c *cluster) { c.placed = append(c.placed, c.placed[0]) }

// The uploader restarts with a time that is a month ahead of the ledger's, which is then corrected.
func TestFutureDatesHeal(t *testing.T) {
	for _, idle := range []bool{false, true} {
		t.Run(fmt.Sprint("idle ", idle), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, time.Hour, withAShard)
				earlierMS := time.Now().UnixMilli()
				c.play(3)
				c.completeBackup(time.Minute)

				c.ahead.Store(int64(30 * 24 * time.Hour))
				c.start("a", c.dir)
				c.play(10)
				c.backUpNow()
				wait.For(t.Context(), 15*time.Second)
				if head := c.head(); min(snapshotMS(head), head.CheckedMS) <= time.Now().UnixMilli() {
					t.Fatalf("the head has no future dates: %+v", head)
				}
				if !idle {
					c.play(4)
				}
				c.ahead.Store(0)
				wait.For(t.Context(), 15*time.Second)

				head := c.head()
				chain, err := c.open().Chain(t.Context(), 0, backup.Latest)
				must(t, err)
				if max(snapshotMS(head), head.CheckedMS, chain.End.RestorePointMS) > time.Now().UnixMilli() {
					t.Errorf("future dates remain in %+v or %+v", head, chain.End)
				}
				wait.For(t.Context(), 11*time.Minute)
				if snapshotMS(c.head()) != snapshotMS(head) {
					t.Error("the request from the future keeps causing snapshots")
				}
				if n := c.objects("test/" + c.open().ID + "/batches/"); n > 0 {
					t.Errorf("%d batches remain", n)
				}
				c.completeBackup(time.Minute)
				must(t, c.restore(earlierMS))
				_, err = c.open().Chain(t.Context(), 1, earlierMS)
				must(t, err)
			})
		})
	}
}

// The clocks are set back during an outage that the log does not outlast. The ledger's time never goes back.
func TestGapIsListedAfterClocksGoBack(t *testing.T) {
	withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
		must(t, os.Rename(c.dir.Root, c.dir.Root+".away"))
		c.play(10)
		gapMS := time.Now().UnixMilli()
		c.ahead.Store(int64(-4 * time.Minute))
		c.play(10)
		must(t, c.log.DeleteRange(1, c.last()-2))
		must(t, os.Rename(c.dir.Root+".away", c.dir.Root))
		c.play(10)
		c.ahead.Store(0)
		c.play(10)

		if err := c.restore(gapMS); !errors.Is(err, backup.ErrGap) {
			t.Fatalf("a restore into the outage gives %v", err)
		}
		windows, err := c.open().Windows(t.Context(), 0, c.head())
		must(t, err)
		if len(windows) != 2 || windows[0].ToMS >= gapMS || windows[1].FromMS <= gapMS {
			t.Fatalf("the windows %v do not leave out %d", windows, gapMS)
		}
		for _, w := range windows {
			must(t, errors.Join(c.restore(w.FromMS), c.restore(w.ToMS-1)))
		}
	})
}

func TestNodeWithoutClusterTimeDoesNotUpload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour)
		c.timeUnknown.Store(true)
		c.start("a", c.dir)
		c.playProtected(11)
		c.wantUploader("b")
		if _, err := c.voters["a"].service.BackUpNow(t.Context(), nil); err == nil {
			t.Error("it dated a request")
		}
		c.timeUnknown.Store(false)
		c.play(7)
		c.wantUploader("a")
	})
}
