package experiment

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/internal/testkit/binaries"
)

func TestMain(m *testing.M) { binaries.Main(m) }

// binary returns the node binary with the given build tags, and builds it on first use.
func binary(t *testing.T, tags string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
	name := strings.TrimSuffix("edgereel-"+tags, "-")
	return filepath.Join(binaries.Dir(t, name), name)
}
