//go:build unix

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/edgereel/edgereel/internal/child"
	"github.com/edgereel/edgereel/testkit/binaries"
	"github.com/edgereel/edgereel/testkit/inputs"
)

const programRelease = binaries.Release

func TestMain(m *testing.M) { binaries.Main(m) }

var declareFiles sync.Once

// program returns the path of the built program. It also declares the files that tests
// pass to it and to other child processes.
func program(t *testing.T) string {
	t.Helper()
	declareFiles.Do(func() {
		inputs.Files(t, "testdata", deployFolder, "../../../games", "../../../gamelogic/testdata", "../../../gamelogic/table/testdata",
			"../../../sdk/assemblyscript", "../../../sdk/c", "../../../sdk/go", "../../../sdk/vectors")
	})
	return binaries.Path(t, "edgereel")
}

// lacking skips a test for want of something, except where everything is promised.
func lacking(t *testing.T, format string, args ...any) {
	t.Helper()
	if os.Getenv("EDGEREEL_TOOLCHAINS") == "required" {
		t.Fatalf(format, args...)
	}
	t.Skipf(format, args...)
}

// environment is the test's own without what would lead the program to another
// cluster, with extra at the end.
func environment(home string, extra ...string) []string {
	var env []string
	for _, variable := range child.WithoutSettings(os.Environ()) {
		name, _, _ := strings.Cut(variable, "=")
		if name != "HOME" && name != "XDG_CACHE_HOME" && name != "XDG_CONFIG_HOME" {
			env = append(env, variable)
		}
	}
	return append(append(env, "HOME="+home, "XDG_CACHE_HOME="+filepath.Join(home, ".cache")), extra...)
}
