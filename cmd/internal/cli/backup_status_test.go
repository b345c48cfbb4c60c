package cli

import (
	"strings"
	"testing"
)

func TestBackupStatus_PrintsEachErrorOnce(t *testing.T) {
	report := backupStatusReport{Groups: []backupGroupStatus{
		{Group: 0, Error: "access denied"}, {Group: 1, Error: "disk full"}, {Group: 2}, {Group: 3, Error: "access denied"},
	}}
	var out strings.Builder
	if err := report.write(&out, false); err != nil {
		t.Fatal(err)
	}
	want := "incomplete\nError in shard 3 and the registry: access denied\nError in shard 1: disk full\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got %q, want the suffix %q", &out, want)
	}
}
