//go:build unix

package e2e

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/internal/cluster/provision"
	"github.com/edgereel/edgereel/internal/testkit/tier"
)

// TestReleased_Backup restores a release's backup, both as the release left it and after
// the upgraded cluster has added to it.
func TestReleased_Backup(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	eachStoredData(t, func(t *testing.T, stored storedData) {
		dir, k := unpackFolder(t, stored.folder())
		unpack(t, stored.part("backup"), filepath.Join(dir, "dev-backup"))
		t.Run("unchanged", func(t *testing.T) {
			h := restoreDevBackup(t, dir)
			h.expectReads(k.Reads)
			h.expectEvents(k.Events)
			h.ok(h.run("play", "--game", releasedGame, "--rounds", "9", "--players", "3", "--history", "history.jsonl"))
			h.ok(h.run("ledger", "verify", "--history", "history.jsonl"))
		})
		t.Run("continued", func(t *testing.T) {
			h := &hosts{cluster: startClusterOf(t, program(t), dir, nil, "--no-reports")}
			history := filepath.Join(h.home, "history.jsonl")
			h.ok(h.run("play", "--game", "harbor-lines", "--rounds", "9", "--players", "3", "--history", history))
			h.ok(h.run("backup", "now"))
			h.stop()
			h = restoreDevBackup(t, dir)
			h.expectEvents(k.Events)
			h.ok(h.run("ledger", "verify", "--history", history))
		})
	})
}

// restoreDevBackup verifies the backup of the dev cluster in dir, and starts a new cluster from it.
func restoreDevBackup(t *testing.T, dir string) *hosts {
	t.Helper()
	home, nodes := t.TempDir(), []string{"eu-west", "us-east", "ap-south"}
	h := &hosts{cluster: &cluster{t: t, bin: program(t), home: home, dir: filepath.Join(home, "restored"), hand: map[string]*process{}}, addresses: map[string]string{}}
	t.Cleanup(h.showLogs)
	target, key := filepath.Join(dir, "dev-backup"), filepath.Join(dir, "keys", "backup-key.txt")
	h.ok(h.runAny("backup", "verify", "--target", target, "--identity", key))

	var err error
	h.port, err = provision.FreePorts(2 * len(nodes))
	h.must(err)
	plan := "cluster: restored\noperators: [{id: demo, jurisdiction: demo}]\nnodes:\n"
	for _, node := range nodes {
		plan += fmt.Sprintf("  - {node: %[1]s, region: %[1]s, address: %[2]q}\n", node, h.address(node))
	}
	write(t, filepath.Join(home, "plan.yaml"), []byte(plan))
	h.ok(h.runAny("backup", "restore", "--target", target, "--identity", key, "--plan", "plan.yaml", "--out", h.dir, "--yes"))
	for _, node := range nodes {
		h.start(node)
	}
	for _, node := range nodes {
		h.awaitLog(node, "node started")
	}
	h.awaitVoters(nodes...)
	h.file = h.readFile()
	return h
}
