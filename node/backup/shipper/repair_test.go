package shipper

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestLostObjectsAreReplaced(t *testing.T) {
	for _, pattern := range []string{"", "keys", "heads", "batches", "registry/head.json", "registry/snapshots", "registry/snapshots/*.age", "registry/entries", "registry/entries/*.age"} {
		for _, how := range []string{"unasked", "unasked and compacted", "backup now"} {
			t.Run(pattern+" "+how, func(t *testing.T) {
				if how != "unasked" {
					tier.CI(t)
				}
				synctest.Test(t, func(t *testing.T) {
					c := newCluster(t, time.Hour)
					c.start("a", c.dir) // which gives the batched entries their own object
					c.play(9)
					wait.For(t.Context(), 9*time.Second)
					if c.remove("test/*/" + pattern); how == "unasked and compacted" {
						must(t, c.log.DeleteRange(1, c.last()-1))
					}
					if how == "backup now" {
						c.completeBackup(40 * time.Second)
					} else {
						wait.For(t.Context(), 11*time.Minute)
					}
					must(t, c.restore(backup.Latest))
					if _, marked, err := c.open().OwnHead(t.Context(), 0); !marked || c.head().Index != c.last() {
						t.Errorf("marked: %t, %v; head %+v", marked, err, c.head())
					}
				})
			})
		}
	}
}

func TestAnotherNodesLostKeysAreRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour)
		other := *c.keys.Load()
		other.Settings = []byte("another node.yaml")
		m, err := c.voters["b"].service.Shipper.cfg.Writer.PutKeys(t.Context(), other, time.Now().UnixMilli())
		must(t, err)
		c.remove(m.Object.Name)
		c.completeBackup(7 * time.Second)
		must(t, c.restore(backup.Latest))
	})
}

func TestCorruptHeadsOfAStoppedNodeAreRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour)
		c.voters["c"].stop()
		name := c.open().HeadsName("c")
		c.remove(name)
		must(t, os.WriteFile(filepath.Join(c.dir.Root, name), []byte("{"), 0o600))
		if err := c.restore(backup.Latest); backup.DefectOf(err) != backup.ErrCorruptManifest {
			t.Errorf("got %v", err)
		}
		c.play(31)
		c.playProtected(1)
	})
}

// cold is a target in which nothing can be downloaded.
type cold struct{ *voter }

func (cold) Get(context.Context, string) (io.ReadCloser, error) { return nil, objectstore.ErrCold }

func TestReplaceHistory(t *testing.T) {
	const segments = 2*segmentsPerCheck + 10
	j, err := journal.Open(journal.Config{Dir: t.TempDir(), Shard: 1, SegmentRecords: 2})
	must(t, err)
	defer j.Close()
	for seq := uint64(1); seq <= 2*segments+1; seq++ {
		_, prev := j.Last()
		must(t, j.Append([]journal.Record{{Epoch: 1, Seq: seq, Prev: prev}}))
	}
	must(t, j.Sync())
	key, err := age.GenerateX25519Identity()
	must(t, err)
	c := &cluster{t: t, dir: objectstore.Dir{Root: t.TempDir()}}
	store := &voter{Dir: c.dir, c: c}
	w, err := backup.NewWriter(backup.WriterConfig{Store: store, Cluster: "test", Recipients: []string{key.Recipient().String()}, SigningKey: ed25519.NewKeyFromSeed(make([]byte, 32))})
	must(t, err)
	var h History
	shard, always, search := Shard{ID: 1, Journal: j}, func() bool { return true }, Search{Found: func() {}}
	must(t, shard.UploadHistory(t.Context(), w, &h, always))
	check := func() {
		for done := false; !done; {
			done, err = shard.ReplaceHistory(t.Context(), w, h, &search, always)
			must(t, err)
		}
	}

	w.Store = cold{store}
	for _, wantSeq := range []uint64{2 * segmentsPerCheck, 4 * segmentsPerCheck, 0} {
		before := c.writes.Load() + c.reads.Load()
		check()
		if requests := c.writes.Load() + c.reads.Load() - before; requests != 1 || search.Seq != wantSeq {
			t.Fatalf("a check made %d requests and reached %d, want 1 and %d", requests, search.Seq, wantSeq)
		}
	}

	w.Store = store
	check()
	// The next check finds the second of these, and then looks everywhere.
	lost := map[uint64]string{1: "*", 2*segmentsPerCheck + 1: "*.age", 2*segments - 1: "json"}
	for first, suffix := range lost {
		c.remove(fmt.Sprintf("test/*/shard-1/segments/%020d.%s", first, suffix))
	}
	check()
	for first := range lost {
		_, err := w.Stored(t.Context(), w.NameOf(backup.SegmentManifest(1, journal.SegmentRef{First: first})))
		must(t, err)
	}
}
