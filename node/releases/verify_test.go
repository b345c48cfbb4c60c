package releases_test

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/testkit/poll"
)

// TestService_DailyCheck: a file that changed stops its game, whether it came
// with the program or from a studio, and is replaced.
func TestService_DailyCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(t)
		d.founded()
		first := d.ledger.State().Releases(d.game.ID)[0].Module
		second := d.approved(d.rebuilt("second"))
		poll.Until(t, "the module is loaded", time.Minute, func() bool { return d.loaded(second) })
		for i, digest := range []registry.Digest{first, second} {
			path := filepath.Join(d.dir, "blobs", digest.String()[:2], digest.String())
			data, err := os.ReadFile(path)
			must(t, err)
			data[100] ^= 1
			must(t, os.WriteFile(path, data, 0o600))
			<-time.After(5 * time.Second)
			if int(d.metrics.damaged.Load()) != i {
				t.Fatal("found before its time")
			}
			d.days.Add(1)
			poll.Until(t, "the damage is found", time.Minute, func() bool { return int(d.metrics.damaged.Load()) == i+1 })
			poll.Until(t, "the game is back", time.Minute, func() bool { return d.loaded(digest) })
			must(t, d.blobs.Verify(blobs.Digest(digest)))
		}
	})
}

// TestService_DamagedBeforeTheStart: the program has its own games' bytes.
func TestService_DamagedBeforeTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(t)
		must(t, d.service.Close())
		digest := blobs.Digest(sha256.Sum256(d.game.Wasm))
		path := filepath.Join(d.dir, "blobs", digest.String()[:2], digest.String())
		must(t, os.WriteFile(path, []byte("nothing"), 0o600))
		d.open()
		if !d.loaded(registry.Digest(digest)) {
			t.Error("the game did not come back")
		}
	})
}

// TestService_ReplacesACorruptDocument does not wait for the daily check, because RTP alarms,
// canaries and backups cannot work without a release's report.
func TestService_ReplacesACorruptDocument(t *testing.T) {
	for name, discover := range map[string]func(*desk, blobs.Digest){
		"at the start": func(d *desk, _ blobs.Digest) {
			must(d.t, d.service.Close())
			d.open()
		},
		"when it is read": func(d *desk, report blobs.Digest) {
			if _, err := d.blobs.Read(report); err == nil {
				d.t.Fatal("a corrupt report was read")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := newDesk(t)
				d.founded()
				d.approved(d.rebuilt("second"))
				report := blobs.Digest(d.ledger.State().Release(d.game.ID, version).Report)
				path := filepath.Join(d.dir, "blobs", report.String()[:2], report.String())
				intact := func() bool {
					data, _ := os.ReadFile(path)
					return sha256.Sum256(data) == report
				}
				poll.Until(t, "the report is fetched", time.Minute, intact)
				synctest.Wait()
				must(t, os.WriteFile(path, []byte("corrupt"), 0o600))
				discover(d, report)
				poll.Until(t, "the report is replaced", time.Minute, intact)
			})
		})
	}
}
