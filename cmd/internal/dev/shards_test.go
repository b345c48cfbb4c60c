package dev

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/config"
)

func TestShards_AreFixedByTheFirstRun(t *testing.T) {
	dir := t.TempDir()
	for _, run := range []struct {
		flag    int
		refusal string
	}{{2, "between 3 and 48"}, {12, ""}, {0, ""}, {3, "created with 12 shards"}, {12, ""}} {
		l := layout{dir: dir}
		err := l.loadState(7000, run.flag)
		if (err == nil) != (run.refusal == "") || err != nil && !strings.Contains(err.Error(), run.refusal) {
			t.Fatalf("--shards %d: %v, want %q", run.flag, err, run.refusal)
		}
		if err == nil && l.plan(8000, config.Backup{}).Shards != 12 {
			t.Errorf("--shards %d changed the cluster", run.flag)
		}
	}
}
