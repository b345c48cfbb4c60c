package arch

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

// TestFaults: what lets faults into a node is in no build without the tag.
func TestFaults(t *testing.T) {
	tier.CI(t)
	for tags, want := range map[string]bool{"": false, "faults": true} {
		list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-tags="+tags, "./cmd/edgereel")
		list.Dir = root(t)
		out, err := list.Output()
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{module + "/chaos/inject\n", module + "/chaos/faults\n", module + "/games/trials\n"} {
			if got := strings.Contains(string(out), path); got != want {
				t.Errorf("tags %q: %s is part of the program: %t", tags, strings.TrimSpace(path), got)
			}
		}
	}
}
