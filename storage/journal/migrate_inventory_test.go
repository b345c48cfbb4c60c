package journal

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
)

func TestJournal_GainsAnInventory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last = 2*testSegment + 1
		dir, archive, peer := t.TempDir(), t.TempDir(), openWith(t, memoryConfig(nil), last)
		j := openArchiving(t, dir, archive)
		restoreFrom(t, j, peer, last)
		noError(t, repair(j, &peerSource{peer: peer}))
		archiveSome(t, j, 2)
		noError(t, j.Close())
		noError(t, os.Remove(filepath.Join(dir, inventoryName)))

		j = openArchiving(t, dir, archive)
		if lacking := j.Unavailable(); len(lacking) > 0 {
			t.Errorf("the journal has forgotten that %v are archived", lacking)
		}
		noError(t, repair(j, &peerSource{}))
		checkJournal(t, j, last)
		_, err := j.files.readFile(inventoryName)
		noError(t, err)
	})
}
