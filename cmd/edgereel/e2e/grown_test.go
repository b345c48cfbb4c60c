//go:build unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/edgereel/edgereel/internal/stamp"
	"github.com/edgereel/edgereel/testkit/tier"
)

// grownCluster adds a voter and an edge to a cluster. The returned function runs a command
// with the cluster file from before they joined.
func grownCluster(t *testing.T) (*hosts, func(args ...string) result) {
	t.Helper()
	h := startHosts(t)
	old := filepath.Join(h.dir, "colleague.json")
	h.must(os.WriteFile(old, readFile(t, filepath.Join(h.dir, "cluster.json")), 0o600))
	h.join("sa-1", "voter")
	h.join("sa-edge", "edge")
	h.awaitVoters("eu-1", "us-1", "ap-1", "sa-1")
	return h, func(args ...string) result { return h.runAny(append(args, "--cluster", old)...) }
}

// wantOutput checks that a text matches each pattern, and none that begins with "!".
func wantOutput(t *testing.T, output string, patterns ...string) {
	t.Helper()
	for _, p := range patterns {
		if pattern, absent := strings.CutPrefix(p, "!"); regexp.MustCompile(pattern).MatchString(output) == absent {
			t.Errorf("want %q in:\n%s", p, output)
		}
	}
}

func TestChecks_CoverNodesThatJoinedLater(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	h, run := grownCluster(t)
	wantOutput(t, h.ok(run("ledger", "verify")), `\n1 +\d+ +4 +equal`, "The ledger is right")

	h.ok(run("cluster", "drain", "us-1"))
	wantOutput(t, h.ok(run("cluster", "status")), `us-1 +us +alive, draining `, `sa-1 .* 12 shards,registry +`+stamp.Release, `sa-edge .* none +`+stamp.Release)

	h.ok(run("support-bundle", "--out", "bundle.tar.gz"))
	bundle := unpacked(t, filepath.Join(h.home, "bundle.tar.gz"))
	for _, node := range []string{"sa-1", "sa-edge"} {
		wantOutput(t, bundle["nodes/"+node+"/metrics.txt"], `\nedgereel_disk_free_bytes [1-9]`, `\nedgereel_clock_seconds [1-9]`, `\nedgereel_certificate_expiry_seconds [1-9]`)
	}
	wantOutput(t, bundle["findings.json"], "it is draining", "it has 4 voters", "!sa-edge knows no leader", "!not checked")
}

func TestLong_ChecksFollowLostAndRevokedVoters(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	h, run := grownCluster(t)
	doctor := func() string {
		r := run("doctor")
		return fmt.Sprintf("exit %d\n%s%s", r.code, r.stdout, r.stderr)
	}
	h.hand["sa-1"].end(t, syscall.SIGKILL)
	wantOutput(t, doctor(), `^exit 10\nfailed +node sa-1 .*no process`)
	wantOutput(t, h.ok(run("ledger", "verify")), `not reached +sa-1\n`, "The ledger is right")

	h.start("sa-1")
	h.awaitLog("sa-1", "node started")
	h.hand["ap-1"].end(t, syscall.SIGKILL)
	h.join("ap-2", "voter", "--replace", "ap-1")
	h.awaitVoters("eu-1", "us-1", "ap-2", "sa-1")
	wantOutput(t, doctor(), `^exit 0\n`, `warning +cluster file .*revoked.*ap-1`, "!node ap-1")

	for _, node := range []string{"eu-1", "us-1", "ap-2", "sa-1"} {
		h.hand[node].end(t, syscall.SIGKILL)
	}
	if r := h.run("ledger", "verify"); r.code != 11 || !strings.Contains(r.stdout, "NOT verified") {
		t.Errorf("with only the edge running: exit code %d\n%s%s", r.code, r.stdout, r.stderr)
	}
}
