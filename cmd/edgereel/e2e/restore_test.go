//go:build unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A cluster of v0.2.0 is upgraded, and its first backup needs segments that exist only in the
// archive. The new cluster has other regions, five voters and an edge.
func TestLong_RestoreOlderClusterWithArchive(t *testing.T) {
	tier.Long(t)
	archive, target := t.TempDir(), t.TempDir()
	h := startHostsOf(t, released.V020.Program(t), fmt.Sprintf("storage: {archive: {folder: %q, after_hours: 0.0003}}\n", archive))
	h.ok(h.run("cluster", "rotate", "seeds"))
	h.ok(h.run("play", "--game", "harbor-lines", "--rounds", "13000", "--players", "30", "--history", "history.jsonl"))
	first := founders[0]
	poll.Until(t, "no segment is archived", 3*time.Minute, func() bool {
		marks, _ := filepath.Glob(h.path(first, "data", "journal", "*", "archived"))
		return len(marks) > 0
	})

	recipient, err := backup.NewIdentity(filepath.Join(h.home, "key.txt"))
	h.must(err)
	for _, node := range founders {
		path := h.path(node, "node.yaml")
		h.must(os.WriteFile(path, fmt.Appendf(readFile(t, path), "backup: {target: {url: %q}, recipients: [%s]}\n", target, recipient), 0o600))
	}
	h.stopUpgradeStart()
	var listed string
	poll.UntilOrReport(t, func() string { return listed }, time.Minute, func() bool {
		listed = h.runAny("backup", "list", "--target", target).stdout
		return strings.Count(listed, " complete") == 4
	})
	for _, node := range founders {
		h.hand[node].end(t, syscall.SIGKILL)
	}
	h.must(os.RemoveAll(h.dir))
	h.must(os.RemoveAll(archive))

	h.ok(h.runAny("backup", "verify", "--target", target, "--identity", "key.txt"))
	t.Log(h.ok(h.runAny("backup", "drill", "--target", target, "--identity", "key.txt")))
	nodes := []string{"eu-1", "eu-2", "us-1", "us-2", "sa-1", "af-edge"}
	voters := nodes[:5]
	plan := fmt.Sprintf("cluster: prod-2\noperators: [{id: acme, jurisdiction: TEST}]\nvoters: [%s]\nnodes:\n", strings.Join(voters, ", "))
	for _, node := range nodes {
		plan += fmt.Sprintf("  - {node: %s, region: %s, address: %q}\n", node, regionOf(node), h.address(node))
	}
	h.must(os.WriteFile(filepath.Join(h.home, "plan.yaml"), []byte(plan), 0o600))
	h.ok(h.runAny("backup", "restore", "--as", "takeover", "--wait=0s", "--target", target, "--identity", "key.txt", "--plan", "plan.yaml", "--out", h.dir, "--yes"))
	h.must(os.RemoveAll(h.path("us-2", "data"))) // a voter that was copied without its data catches up
	for _, node := range nodes {
		h.start(node)
	}
	h.awaitVoters(voters...)
	h.awaitLog("af-edge", "node started")
	var verified result
	poll.UntilOrReport(t, func() string { return verified.stdout + verified.stderr }, 2*time.Minute, func() bool {
		verified = h.run("ledger", "verify", "--history", "history.jsonl", "--json")
		return verified.code == 0 && strings.Count(verified.stdout, `"replicas":5`) == 3
	})
	h.ok(h.run("play", "--game", "harbor-lines", "--rounds", "30", "--players", "3"))
	h.join("ap-edge", "edge")
}
