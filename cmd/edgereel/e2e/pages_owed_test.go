//go:build unix

package e2e

import (
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

// TestPages_Owed compares the play page with the books of dev's sandbox wallet while that wallet fails.
func TestPages_Owed(t *testing.T) {
	tier.CI(t)
	run := pageTests(t)
	c := startClusterOf(t, program(t), t.TempDir(), nil, "--seamless", "--no-reports", "--no-jackpot")
	run(c.dev, "owed.test.js", "EDGEREEL_SANDBOX="+filepath.Join(c.dir, "dev-wallet"))
}
