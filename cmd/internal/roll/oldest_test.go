package roll

import (
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestRun_RollsOnlyFromAnActivatedV080(t *testing.T) {
	const steps = "docs/operate/older-clusters.md"
	for name, test := range map[string]struct {
		change         func(*fakeNode)
		restarts, says string
		inDryRun       bool
	}{
		"activated":          {change: func(*fakeNode) {}, restarts: "edge b c a"},
		"an interrupted run": {change: func(n *fakeNode) { n.held = true }, restarts: "edge b c a"},
		"v0.7.0":             {change: func(n *fakeNode) { n.version = "0.7.0" }, says: steps, inDryRun: true},
		"an invented version": {change: func(n *fakeNode) {
			n.change = func(s *edgereelv1.StatusResponse) { s.Version, s.VersionFromSource = "1.0.0", false }
		}, says: steps, inDryRun: true},
		"held before its activation": {change: func(n *fakeNode) { n.held, n.pending = true, []uint32{1} }, says: "cluster activate", inDryRun: true},
		"about to activate":          {change: func(n *fakeNode) { n.pending = []uint32{0} }, says: "cluster activate"},
	} {
		bubble(t, name, func(t *testing.T) {
			c := newFake("0.9.0")
			for _, n := range c.nodes {
				n.version = "0.8.0"
			}
			test.change(c.nodes["b"])
			if _, err := c.Order(t.Context()); (err != nil) != test.inDryRun || err != nil && !strings.Contains(err.Error(), test.says) {
				t.Errorf("the dry run ends with %v", err)
			}
			c.runs(t, test.restarts, test.says)
		})
	}
	bubble(t, "back to v0.7.0", func(t *testing.T) { newFake("0.7.0").runs(t, "", "older than v0.8.0") })
}
