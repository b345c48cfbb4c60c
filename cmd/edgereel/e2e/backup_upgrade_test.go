//go:build unix

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// One backup continues through a partial upgrade, a rollback, an upgrade and the activation.
func TestLong_UpgradeContinuesTheBackup(t *testing.T) {
	tier.Long(t)
	earlier, current := released.V030.Program(t), program(t)
	target, key := t.TempDir(), filepath.Join(t.TempDir(), "key.txt")
	recipient, err := backup.NewIdentity(key)
	if err != nil {
		t.Fatal(err)
	}
	h := startShardedHosts(t, earlier, fmt.Sprintf("backup: {target: {url: %q}, recipients: [%s]}\n", target, recipient), 3)
	h.ok(h.run("backup", "now"))
	identities, err := backup.ReadIdentities(key)
	h.must(err)
	restart := func(bin string, nodes ...string) {
		for _, node := range nodes {
			h.end(node)
			h.bin = bin
			h.start(node)
			h.awaitLog(node, "node started")
			h.awaitVoters(founders...)
		}
	}
	var histories []string
	// play takes no snapshot, so the restore replays what both releases have uploaded.
	play := func() {
		history := filepath.Join(t.TempDir(), "history.jsonl")
		h.ok(h.run("play", "--game", "harbor-lines", "--rounds", "9", "--players", "3", "--history", history))
		histories = append(histories, history)
		nowMS := time.Now().UnixMilli()
		poll.Until(t, "the backup is behind", 2*time.Minute, func() bool {
			r, err := backup.Open(t.Context(), backup.ReaderConfig{Store: objectstore.Dir{Root: target}, Cluster: "prod", Identities: identities})
			return err == nil && r.RestorePointMS > nowMS
		})
	}
	readEarlier := func(args ...string) result {
		h.bin = earlier
		defer func() { h.bin = current }()
		return h.runAny(append([]string{"backup", args[0], "--target", target, "--identity", key}, args[1:]...)...)
	}
	play()
	for _, bin := range []string{current, earlier} {
		restart(bin, "ap-1", "eu-1")
		play()
		h.ok(readEarlier("verify"))
	}
	restart(current, founders...)
	h.ok(h.run("cluster", "activate", "--approvals", "by-name"))
	play()
	play()
	for _, node := range founders {
		h.end(node)
	}

	write(t, filepath.Join(h.home, "next.yaml"), []byte(strings.Replace(string(readFile(t, filepath.Join(h.home, "plan.yaml"))), "prod", "next", 1)))
	restore := []string{"restore", "--plan", "next.yaml", "--out", "next", "--yes"}
	for _, args := range [][]string{{"verify"}, {"drill"}, restore, append(restore, "--allow-missing")} {
		if r := readEarlier(args...); r.code == 0 || !strings.Contains(r.stdout+r.stderr, "newer_format") {
			t.Errorf("v0.3.0 exits with %d from %q:\n%s%s", r.code, args, r.stdout, r.stderr)
		}
	}
	h.ok(h.runAny("backup", "verify", "--target", target, "--identity", key))
	h.ok(h.runAny(append(append([]string{"backup"}, restore...), "--as", "takeover", "--wait=0s", "--target", target, "--identity", key)...))
	h.dir = filepath.Join(h.home, "next")
	for _, node := range founders {
		h.start(node)
	}
	h.awaitEverywhere("node started")
	h.awaitVoters(founders...)
	for _, history := range histories {
		h.ok(h.run("ledger", "verify", "--history", history))
	}
}
