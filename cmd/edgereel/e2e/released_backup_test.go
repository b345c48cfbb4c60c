//go:build unix

package e2e

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestReleased_Backup restores a release's backup as the release left it.
func TestReleased_Backup(t *testing.T) {
	tier.CI(t)
	released.Together(t, startedReleases(released.V030), func(t *testing.T, r released.Release) {
		dir, k := unpackWithBackup(t, r)
		if !r.Before(released.V040) { // before the restore, which replaces these clusters
			planHosts(t, program(t), "reader").expectLineage(dir, k.Lineage)
		}
		h := restoreDevBackup(t, dir)
		h.expectReads(k.Reads)
		h.expectEvents(k.Events)
		if !r.Before(released.V040) {
			h.expectHeld(k.owedWin(t))
			h.expectProofs(dir, "restored")
		}
		h.ok(h.run("operator", "set", "demo", "--jurisdiction", "TEST", "--reason", "test players"))
		h.ok(h.run("play", "--game", releasedGame, "--rounds", "9", "--players", "3", "--history", "history.jsonl"))
		if r.Before(released.V050) {
			h.ok(h.run("ledger", "verify", "--history", "history.jsonl"))
		} else {
			h.expectJackpots(r, "--history", "history.jsonl")
		}
	})
}

// TestReleased_ContinuedBackup restores the latest release's backup after this build has added to it.
func TestReleased_ContinuedBackup(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	continueBackup(t, released.Latest())
}

// TestLong_ReleasedContinuedBackup is TestReleased_ContinuedBackup for the older releases.
func TestLong_ReleasedContinuedBackup(t *testing.T) {
	tier.Long(t)
	released.Older(t, released.V030, continueBackup)
}

func continueBackup(t *testing.T, r released.Release) {
	dir, k := unpackWithBackup(t, r)
	h := &hosts{cluster: startClusterOf(t, program(t), dir, nil, "--no-reports")}
	history := filepath.Join(h.home, "history.jsonl")
	h.ok(h.run("play", "--game", "harbor-lines", "--rounds", "9", "--players", "3", "--history", history))
	h.ok(h.run("backup", "now"))
	h.stop()
	h = restoreDevBackup(t, dir)
	h.expectEvents(k.Events)
	h.ok(h.run("ledger", "verify", "--history", history))
}

func unpackWithBackup(t *testing.T, r released.Release) (dir string, k *kept) {
	t.Helper()
	dir, k = unpackFolder(t, storedBy(r).folder())
	unpack(t, storedBy(r).part("backup"), devBackup(dir))
	if r == released.V050 {
		k.forgetCapRule()
	}
	return dir, k
}

// devRegions are the regions of a dev cluster. A restored cluster names its voters after them.
var devRegions = []string{"eu-west", "us-east", "ap-south"}

// restoreDevBackup verifies the backup of the dev cluster in dir, and starts a new cluster from it.
func restoreDevBackup(t *testing.T, dir string) *hosts {
	t.Helper()
	h := planHosts(t, program(t), "restored")
	h.onBackup(dir, "verify")
	h.restoreFrom(dir)
	h.startRegions()
	return h
}

// planHosts writes plan.yaml for a cluster with a voter in each of devRegions.
func planHosts(t *testing.T, bin, id string) *hosts {
	t.Helper()
	h := newHosts(t, bin, id, len(devRegions))
	plan := "cluster: " + id + "\noperators: [{id: demo, jurisdiction: demo}]\nnodes:\n"
	for _, node := range devRegions {
		plan += fmt.Sprintf("  - {node: %[1]s, region: %[1]s, address: %[2]q}\n", node, h.address(node))
	}
	write(t, filepath.Join(h.home, "plan.yaml"), []byte(plan))
	return h
}

// newHosts reserves the ports of a cluster that has no plan yet.
func newHosts(t *testing.T, bin, id string, nodes int) *hosts {
	t.Helper()
	home := t.TempDir()
	h := &hosts{cluster: &cluster{t: t, bin: bin, home: home, dir: filepath.Join(home, id), hand: map[string]*process{}}, addresses: map[string]string{}}
	t.Cleanup(h.showLogs)
	var err error
	h.port, err = provision.FreePorts(2 * nodes)
	h.must(err)
	return h
}

func devBackup(dir string) string    { return filepath.Join(dir, "dev-backup") }
func devBackupKey(dir string) string { return filepath.Join(dir, "keys", "backup-key.txt") }

// onBackup runs a backup command on the target of the cluster in dir.
func (h *hosts) onBackup(dir, command string, args ...string) {
	h.t.Helper()
	h.ok(h.runAny(append([]string{"backup", command, "--target", devBackup(dir), "--identity", devBackupKey(dir)}, args...)...))
}

// restoreFrom creates the planned cluster from the backup of the cluster in dir. Without flags, it
// is a takeover.
func (h *hosts) restoreFrom(dir string, flags ...string) {
	h.t.Helper()
	if len(flags) == 0 {
		flags = []string{"--as", "takeover", "--wait=0s"}
	}
	h.onBackup(dir, "restore", append(flags, "--plan", "plan.yaml", "--out", h.dir, "--yes")...)
}

func (h *hosts) startRegions() {
	h.t.Helper()
	h.startPlanned(devRegions)
}

func (h *hosts) startPlanned(voters []string) {
	h.t.Helper()
	for _, node := range voters {
		h.start(node)
	}
	for _, node := range voters {
		h.awaitLog(node, "node started")
	}
	h.connect()
}

// connect waits until every group has a leader and three voters, and then opens the client.
func (h *hosts) connect() {
	h.t.Helper()
	h.awaitGroups(func(voters []string) bool { return len(voters) == 3 })
	h.file = h.readFile()
	h.client = h.reach()
}
