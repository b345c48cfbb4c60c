package shipper

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/backup"
)

func TestShipper_IncompleteWhileATableIsUploading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour)
		playAndWant := func(seconds int, complete bool) {
			t.Helper()
			for range seconds {
				c.playProtected(1)
				if got := c.status("a").GetHistoryComplete(); got != complete {
					t.Fatalf("history complete: %t, want %t", got, complete)
				}
			}
		}
		c.registrySeq.Add(1) // a change that needs no upload
		playAndWant(8, true)

		c.blobDelay.Store(int64(30 * time.Second))
		c.registrySeq.Add(1)
		c.play(6)
		playAndWant(20, false)
		c.play(12)
		playAndWant(1, true)
	})
}

func TestShipper_RestorePointWaitsForAnApprovedTable(t *testing.T) {
	withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
		c.blobDelay.Store(int64(time.Minute))
		c.registrySeq.Add(1)
		c.playProtected(10)
		approvedMS, before := time.Now().UnixMilli(), c.last()
		c.approvedSeq.Add(1)
		c.backUpNow()
		c.play(40)
		chain, err := c.open().Chain(t.Context(), 0, backup.Latest)
		must(t, err)
		if st := c.status("a"); chain.End.Index > before || st.GetRestorePointMs() > approvedMS || st.GetHistoryComplete() {
			t.Errorf("the backup ends at %+v without the table; status %v", chain.End, st)
		}
		c.wantUploader("a") // another voter would upload the table a second time
		c.play(16)
		c.playProtected(4)
	})
}

func TestShipper_EveryVoterReportsTheProgressOfSnapshots(t *testing.T) {
	withCluster(t, time.Hour, func(t *testing.T, c *cluster) {
		progress := func() uint64 {
			c.play(10)
			c.status("b") // which makes it read the target
			c.play(2)
			return c.status("b").GetProgress()
		}
		before := progress()
		if progress() != before {
			t.Error("entries count as progress")
		}
		if c.backUpNow(); progress() == before {
			t.Error("a snapshot does not count as progress")
		}
	})
}
