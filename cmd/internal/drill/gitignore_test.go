package drill_test

import (
	"os/exec"
	"path/filepath"
	"testing"
)

func TestClusterInit_GitIgnoresTheKeys(t *testing.T) {
	dir := t.TempDir()
	if err := exec.CommandContext(t.Context(), "git", "init", dir).Run(); err != nil {
		t.Skipf("git does not work here: %v", err)
	}
	run(t, 0, "cluster", "init", "--offline", "--plan", writePlan(t, "prod", ""), "--out", filepath.Join(dir, "prod"))
	if added := must(exec.CommandContext(t.Context(), "git", "-C", dir, "add", "--all", "--dry-run").Output())(t); len(added) > 0 {
		t.Errorf("git would commit these files:\n%s", added)
	}
}
