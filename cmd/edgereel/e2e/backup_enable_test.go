//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A running cluster gets a backup, one voter at a time.
func TestLong_EnableBackup(t *testing.T) {
	tier.Long(t)
	h := startShardedHosts(t, program(t), "", 3)
	target, recipient := t.TempDir(), h.ok(h.runAny("backup", "keygen", "--out", "key.txt"))
	h.refused(h.runAny("backup", "list", "--target", target), "no_backup")
	for _, node := range founders {
		h.end(node)
		path := h.path(node, "node.yaml")
		h.must(os.WriteFile(path, fmt.Appendf(readFile(t, path), "backup: {target: {url: %q}, recipients: [%s]}\n", target, recipient), 0o600))
		h.start(node)
		h.awaitLog(node, "node started")
		h.awaitVoters(founders...)
	}
	var listed string
	poll.UntilOrReport(t, func() string { return listed }, time.Minute, func() bool {
		listed = h.runAny("backup", "list", "--config", h.path(founders[0], "node.yaml")).stdout
		return strings.Count(listed, " complete") == 4 && strings.Contains(listed, recipient)
	})

	beganMS := time.Now().UnixMilli()
	var report struct {
		Signer         string `json:"signer"`
		RestorePointMS int64  `json:"restore_point_ms"`
	}
	h.must(json.Unmarshal([]byte(h.ok(h.run("backup", "now", "--json"))), &report))
	if report.RestorePointMS < beganMS || !strings.Contains(listed, report.Signer+"\n") {
		t.Errorf("backup now reports %+v after:\n%s", report, listed)
	}
	h.join("eu-2", "voter")
	h.awaitLog("eu-2", `"signer":"`+report.Signer)
	h.must(os.Rename(target, target+".away"))
	h.refused(h.run("backup", "now", "--timeout", "3s"), "create or mount")
}
