package experiment

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/binaries"
)

func TestMain(m *testing.M) { binaries.Main(m) }

// binary returns the node binary with the given build tags, and builds it on first use.
func binary(t *testing.T, tags string) string {
	t.Helper()
	return binaries.Path(t, strings.TrimSuffix("edgereel-"+tags, "-"))
}
