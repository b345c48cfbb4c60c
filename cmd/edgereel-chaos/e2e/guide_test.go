package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/testkit/tier"
)

// programs builds the programs of the guide and gives their folder.
func programs(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, args := range [][]string{
		{"-o", dir + string(os.PathSeparator), "../../edgereel", ".."},
		{"-tags", "faults", "-o", filepath.Join(dir, "edgereel-faults"), "../../edgereel"},
	} {
		if out, err := exec.CommandContext(t.Context(), "go", append([]string{"build"}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("build: %v\n%s", err, out)
		}
	}
	return dir
}

// TestLong_Guide types every block of docs/chaos-guide.md but the one that
// builds, in one shell that begins in an empty folder.
func TestLong_Guide(t *testing.T) {
	tier.Long(t)
	page, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "chaos-guide.md"))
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
	cmd := exec.CommandContext(ctx, "sh", "-euc", script.String())
	cmd.Dir, cmd.WaitDelay = t.TempDir(), 10*time.Second
	cmd.Env = append(os.Environ(), "PATH="+programs(t)+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("%s", out)
	for run, times := range map[string]int{"first-run": 2, "ten-kills": 1, "third-run": 1, "live-run": 1, "game-day": 2} {
		if got := strings.Count(string(out), "\npass. The report is "+run); got != times {
			t.Errorf("%s passes %d times, not %d", run, got, times)
		}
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
