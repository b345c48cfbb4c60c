package cli

import (
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestBackupNow_WaitsForSnapshotsAndHistory(t *testing.T) {
	got := pendingBackups(&edgereelv1.GetBackupResponse{Groups: []*edgereelv1.BackupGroup{
		{Group: 0, SnapshotMs: 9, HistoryComplete: true, LastError: "access denied"},
		{Group: 1, SnapshotMs: 10, HistoryComplete: true},
		{Group: 2, SnapshotMs: 11},
	}}, 10)
	if want := "registry (access denied), the history of shard 2"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
