package chaoscli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/internal/stamp"
)

func call(t *testing.T, args ...string) (code int, out, err string) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	code = Main(t.Context(), args, &stdout, &stderr)
	return code, stdout.String(), stderr.String()
}

func TestMain_Looks(t *testing.T) {
	for _, tc := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{"--help"}, 0, "kill-one-region"},
		{[]string{"run", "--help"}, 0, "Examples"},
		{[]string{"version"}, 0, "edgereel-chaos " + stamp.Release},
		{[]string{"scenarios"}, 0, "kill-one-region"},
		{[]string{"scenarios", "all-down"}, 0, "allow_quorum_loss: true"},
		{[]string{"scenarios", "nothing"}, 2, "valid names: all-down"},
		{[]string{"faults"}, 0, "black_hole"},
		{[]string{"check", "kill-leader"}, 0, "5 faults"},
		{[]string{"check", "none.yaml"}, 2, "no scenario file"},
		{[]string{"run", "clock-jump", "--binary", "none"}, 2, "go build -tags faults"},
		{[]string{"run", "clock-jump", "--out", "x", "--binary", "/bin/true"}, 2, "needs a build with fault injection"},
		{[]string{"run", "kill-leader", "--out", "x", "--binary", "none"}, 2, "go build"},
		{[]string{"run", "kill-leader", "--other", "none"}, 2, "none is not a regular file"},
		{[]string{"live", "kill-leader", "--token", "none", "--inject", "true"}, 2, "--inject and --heal"},
		{[]string{"live", "kill-leader", "--token", "none", "--inject", "true", "--heal", "true", "--kubernetes", "games"}, 2, "--inject and --kubernetes"},
		{[]string{"live", "kill-leader", "--token", "none", "--stake", "0"}, 2, "--stake 0"},
		{[]string{"verify", "none"}, 1, "verify none"},
		{[]string{"mutants", "--list"}, 0, "restore-without-epoch"},
		{[]string{"mutants", "no-such"}, 2, "valid names: [\"no-dedupe\""},
		{[]string{"mutants", "no-dedupe", "--source", "/"}, 1, "name a checkout of Edgereel with --source"},
		{[]string{"mutants", "--piece", "no-dedupe"}, 2, "build it with the tag mutants"},
		{[]string{"brake"}, 2, "edgereel-chaos --help"},
	} {
		code, out, err := call(t, tc.args...)
		if code != tc.code || !strings.Contains(out+err, tc.says) || code != 0 && out != "" {
			t.Errorf("%v: code %d\n%s%s", tc.args, code, out, err)
		}
	}
}

// TestCheck_Lines: what is wrong is said with its line, all of it at once.
func TestCheck_Lines(t *testing.T) {
	path := filepath.Join(t.TempDir(), "bad.yaml")
	text := "version: 1\nname: bad\nproves: One. Two.\nmethod:\n  - {at: 5s, fault: kil}\n  - {at: 5s, fault: kill, select: region=mars, for: 1s}\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	code, _, err := call(t, "check", path)
	if code != 2 || !strings.Contains(err, "bad.yaml:5: fault \"kil\"") || !strings.Contains(err, "bad.yaml:6: no region \"mars\"") {
		t.Errorf("code %d\n%s", code, err)
	}
}
