package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/binaries"
	"github.com/edgereel/edgereel/testkit/tier"
)

// shorten lowers the sizes of the guide's longest commands.
func shorten(t *testing.T, script string) string {
	t.Helper()
	for long, short := range map[string]string{
		"run kill-leader ": "run kill-leader --times 2 ",
		"run power-loss ":  "run power-loss --times 2 ",
		"--times 10 ":      "--times 4 ",
		"--virtual 10m ":   "--virtual 2m ",
		"--virtual 1h ":    "--virtual 10m ",
	} {
		if !strings.Contains(script, long) {
			t.Fatalf("the guide no longer has %q; update this table", long)
		}
		script = strings.ReplaceAll(script, long, short)
	}
	return script
}

// TestLong_Guide runs the blocks of the command's README in one shell that starts in an
// empty directory. It skips the blocks that need a clone.
func TestLong_Guide(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(root, "cmd", "edgereel-chaos", "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	var script strings.Builder
	// The guide starts a cluster and ends it; a shell that ends before must, too.
	script.WriteString("trap 'kill \"${dev:-}\" 2>/dev/null || :' EXIT\n")
	blocks := strings.Split(string(page), "```sh\n")
	for i, block := range blocks[1:] {
		code, _, ok := strings.Cut(block, "```\n")
		if !ok {
			t.Fatal("a block does not end")
		}
		if strings.HasSuffix(blocks[i], "<!-- chaos: build -->\n") {
			continue
		}
		script.WriteString(code)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-euc", shorten(t, script.String()))
	cmd.Dir, cmd.WaitDelay = t.TempDir(), 10*time.Second
	cmd.Env = append(os.Environ(), "PATH="+binaries.Dir(t, "edgereel-chaos", "edgereel", "edgereel-faults")+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("%s", out)
	for run, times := range map[string]int{"first-run": 2, "ten-kills": 1, "third-run": 1, "live-run": 1, "game-day": 2, "chaos-results/two-faults-": 1} {
		if got := strings.Count(string(out), "\npass. The report is "+run); got != times {
			t.Errorf("%s passes %d times, not %d", run, got, times)
		}
	}
	if !strings.Contains(string(out), "the suite will take about 2 min") {
		t.Error("the suite does not say how long it will take")
	}
	if !strings.Contains(string(out), "Nothing was done. To do it, add --confirm dev-") {
		t.Error("the rehearsal does not say how to go on")
	}
	result, err := os.ReadFile(filepath.Join(cmd.Dir, "second-run.json"))
	if err != nil || !strings.Contains(string(result), `"verdict":"pass"`) {
		t.Errorf("%s, %v", result, err)
	}
	if info, err := os.Stat(filepath.Join(cmd.Dir, "second-run", "report.html")); err != nil || info.Size() < 5000 {
		t.Errorf("report: %v, %v", info, err)
	}
}
