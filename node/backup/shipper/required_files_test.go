package shipper

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/storage/objectstore"
)

func TestRegistry_WaitsForTheFilesThatPlayersGet(t *testing.T) {
	store, err := blobs.Open(blobs.Config{Dir: t.TempDir()})
	must(t, err)
	defer store.Close()
	file := func(content string) registry.Digest {
		digest := sha256.Sum256([]byte(content))
		must(t, store.Put(digest, int64(len(content)), bytes.NewReader([]byte(content))))
		return digest
	}
	release := func(version string, phase registry.Phase) *registry.Release {
		return &registry.Release{
			Game: "reels", Version: version, Phase: phase, Played: phase == registry.Live, Module: file("module"),
			Envelope: file("envelope " + version), ParSheet: file("rules " + version), FrontEnd: file("front end " + version),
		}
	}
	live, revision := release("1.0.0", registry.Live), release("1.0.0+r1", registry.Live)
	live.Revisions = []*registry.Release{revision, release("1.0.0+r2", registry.Checked)}
	snapshot, err := json.Marshal(map[string]any{"version": 4, "rules": 6, "seq": 1, "games": []registry.Game{{ID: "reels", Releases: []*registry.Release{live}}}})
	must(t, err)
	state, err := registry.Restore(snapshot)
	must(t, err)
	key, err := age.GenerateX25519Identity()
	must(t, err)
	w, err := backup.NewWriter(backup.WriterConfig{
		Store: objectstore.Dir{Root: t.TempDir()}, Cluster: "test", Recipients: []string{key.Recipient().String()}, SigningKey: ed25519.NewKeyFromSeed(make([]byte, 32)),
	})
	must(t, err)

	// The module and three files each of the release and its live revision go first.
	const needed = 7
	source, history := Registry{State: func() *registry.State { return state }, Blobs: store}, &History{}
	for uploaded := 1; uploaded <= needed; uploaded++ {
		must(t, source.UploadHistory(t.Context(), w, history, func() bool { return len(history.blobs) < uploaded }))
		if lacks, err := lacksFile(t.Context(), w, source, &sync.Map{}); err != nil || lacks != (uploaded < needed) {
			t.Fatalf("with %d of %d files in the target, the entries wait: %t, %v", uploaded, needed, lacks, err)
		}
	}
	for _, digest := range revision.SignedFiles() {
		_, err := w.Stored(t.Context(), w.NameOf(backup.BlobManifest(digest)))
		must(t, err)
	}
}

// An upgraded shard sheds its keys with one new file a second, so the newest is never in the target.
func TestEntries_AreUploadedWhileNewFilesKeepComing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour)
		c.blobDelay.Store(int64(950 * time.Millisecond))
		r := c.open()
		for range 60 {
			c.approvedSeq.Store(c.registrySeq.Add(1))
			c.play(1)
			head := c.head()
			if lag := time.Since(time.UnixMilli(head.RestorePointMS)); lag > 20*time.Second {
				t.Fatalf("the backup is %v old", lag)
			}
			if head.Seq > 0 {
				_, err := r.Manifest(t.Context(), r.NameOf(backup.BlobManifest([32]byte{byte(head.Seq - 1)})))
				must(t, err)
			}
		}
		must(t, c.restore(backup.Latest))
	})
}
