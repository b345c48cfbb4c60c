package proof_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The compiler is not part of Go's toolchain: without it the check is skipped,
// except in CI, which installs it by games/build.sh.
func TestModulesAreWhatTheirSourceBuilds(t *testing.T) {
	tier.CI(t)
	folder, kit := filepath.Join("..", "testdata", "published"), filepath.Join("..", "..", "sdk", "assemblyscript")
	_, missing := os.Stat(filepath.Join(kit, "node_modules", "assemblyscript", "bin", "asc.js"))
	if _, err := exec.LookPath("node"); err != nil {
		missing = err
	}
	if missing != nil {
		if os.Getenv("CI") == "true" {
			t.Fatalf("the compiler must be there in CI: %v", missing)
		}
		t.Skipf("no AssemblyScript compiler, run games/build.sh once to install it: %v", missing)
	}
	inputs.Files(t, folder, kit, filepath.Join("..", "..", "games", "build.mjs"))
	out, err := exec.CommandContext(t.Context(), "sh", filepath.Join(folder, "build.sh"), "--check").CombinedOutput()
	if err != nil {
		t.Fatalf("build.sh --check: %v\n%s", err, out)
	}
}
