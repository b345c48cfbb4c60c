package shipper

import (
	"testing"
	"testing/synctest"
	"time"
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
