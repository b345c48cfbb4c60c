package chaoscli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/chaos/experiment/outside"
)

func TestNamedPods_SayWhatToUseWithTheChart(t *testing.T) {
	dir := t.TempDir()
	kubectl := "#!/bin/sh\n[ \"$5\" = named ] || { echo \"Error from server ($5)\" >&2; exit 1; }\n"
	if err := os.WriteFile(filepath.Join(dir, "kubectl"), []byte(kubectl), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	pods := &namedPods{Kubernetes: outside.Kubernetes{Namespace: "games"}}
	for _, node := range []string{"named", "Forbidden"} {
		if step, err := pods.Step(t.Context(), node, outside.Kill); err != nil || !strings.Contains(step.Make, "delete pod "+node) {
			t.Errorf("%s: %+v, %v", node, step, err)
		}
	}
	if _, err := pods.Step(t.Context(), "NotFound", outside.Kill); err == nil || !strings.Contains(err.Error(), chartCommands) {
		t.Errorf("a missing pod: %v", err)
	}
	if guide, err := os.ReadFile("../../../docs/operate/game-day.md"); err != nil || !strings.Contains(string(guide), chartCommands) {
		t.Errorf("the guide, whose commands are tested, has others than the advice: %v", err)
	}
}
