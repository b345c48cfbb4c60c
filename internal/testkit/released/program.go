package released

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// firstRelease is the commit that the first released program was built from.
const firstRelease = "d713114"

// Program builds the first released program.
func Program(t *testing.T) string {
	t.Helper()
	top, _ := exec.CommandContext(t.Context(), "git", "rev-parse", "--show-toplevel").Output() // the next call of git says why not
	dir := t.TempDir()
	source, path := filepath.Join(dir, "source.tar"), filepath.Join(dir, "edgereel")
	for _, args := range [][]string{
		{"git", "-C", strings.TrimSpace(string(top)), "archive", "--output", source, firstRelease},
		{"tar", "-x", "-C", dir, "-f", source},
		{"go", "-C", dir, "build", "-buildvcs=false", "-o", path, "./cmd/edgereel"},
	} {
		out, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput()
		if err != nil && args[0] == "git" {
			t.Skipf("the first release is not in this checkout: %v\n%s", err, out)
		}
		if err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	return path
}
