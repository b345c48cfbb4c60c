package drill_test

import (
	"os"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestBackupNow_MissingTarget(t *testing.T) {
	tier.CI(t)
	withBackedUpCluster(t, func(t *testing.T, l lost, _ string, c *cluster) {
		check(t, os.Rename(l.target, l.target+".away"))
		for _, timeout := range []string{"1s", "10m"} {
			_, messages := run(t, cli.ExitFailed, "backup", "now", "--timeout", timeout, "--cluster", c.file)
			_, failure, _ := strings.Cut(messages, "edgereel: ")
			if !strings.Contains(failure, "create or mount") || !strings.Contains(failure, "edgereel backup status") {
				t.Errorf("after %s, the error lacks the cause or the next step:\n%s", timeout, messages)
			}
		}
		check(t, os.Rename(l.target+".away", l.target))
		c.run("backup", "now")
	})
}
