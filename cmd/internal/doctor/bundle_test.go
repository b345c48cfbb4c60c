package doctor_test

import (
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The CPU profiler does not work in virtual time. The end-to-end tests cover it.
func TestSupportBundle_OnlyAdministratorsGetProfiles(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions, "eu-edge")
		bundle := func() string {
			_, _, said := c.main("support-bundle", "--cpu-profile", "0s", "--json", "--out", filepath.Join(t.TempDir(), "b.tgz"), "--cluster", c.file)
			return said
		}
		c.match(bundle(), "nodes/us-1/heap.pprof", "nodes/eu-edge/goroutine.pprof", "!cpu.pprof", "!the profiles of")
		c.want(2, "between 0s and 1m", "support-bundle --cpu-profile 2m")
		c.want(0, "", "cluster issue-token kim --role auditor --all-brands --person ann --into "+c.file)
		c.match(bundle(), "!pprof", "nodes/us-1/status.json", "the profiles of us-1: they require an administrator")
	})
}
