package e2e

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

// TestPages_LargestFrontEnd pushes a front end of 504 MiB, which a browser then plays and downloads.
func TestPages_LargestFrontEnd(t *testing.T) {
	tier.Long(t)
	run, dir := pageTests(t), t.TempDir()
	write := func(name string, content []byte) {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("index.html", readFile(t, "testdata/stake-engine-sdk/index.html"))
	video, random := make([]byte, 63<<20), rand.NewChaCha8([32]byte{})
	var digests []string
	for i := range 8 {
		_, _ = random.Read(video)
		write(fmt.Sprint(i, ".mp4"), video)
		digests = append(digests, fmt.Sprintf("%x", sha256.Sum256(video)))
	}
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	before := c.peakMiB()
	c.releaseStakeGame(stakePublication(t), "zinc-mine", dir, "--hold-wins")
	run(c.dev, "large-front-end.test.js", "EDGEREEL_DIGESTS="+strings.Join(digests, " "))
	after := c.peakMiB()
	t.Logf("the nodes' peak memory in MiB was %v before, and is %v", before, after)
	for node, peak := range after {
		if before[node] == 0 || peak-before[node] > 256 {
			t.Errorf("the peak memory of %s grew from %d to %d MiB", node, before[node], peak)
		}
	}
}

// peakMiB returns the most memory that each node has used.
func (c *cluster) peakMiB() map[string]int {
	x := &tableTrial{peakMiB: map[string]int{}}
	for _, n := range c.readFile().Nodes {
		x.peakMiB[n.Node] = 0
		x.sample(n.Node, fmt.Sprint(n.PID))
	}
	return x.peakMiB
}
