package cli

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/stall"
)

func TestBackupNow_WaitsForSnapshotsAndHistory(t *testing.T) {
	got := pendingBackups(&edgereelv1.GetBackupResponse{Groups: []*edgereelv1.BackupGroup{
		{Group: 0, SnapshotMs: 9, HistoryComplete: true, LastError: "access denied"},
		{Group: 1, SnapshotMs: 10, HistoryComplete: true},
		{Group: 2, SnapshotMs: 11},
	}}, 10)
	if want := "the registry (access denied), the history of shard 2"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBackupNow_WaitsWhileTheUploadAdvances(t *testing.T) {
	for name, c := range map[string]struct {
		lastProgress uint64
		failure      string
		finishes     bool
	}{
		"a slow upload":    {60, "", true},
		"a stalled upload": {20, "", false},
		"a failing upload": {60, "access denied", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := stall.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			began := time.Now()
			_, err := awaitBackup(ctx, io.Discard, 0, func() (*edgereelv1.GetBackupResponse, error) {
				seconds := uint64(time.Since(began) / time.Second)
				return &edgereelv1.GetBackupResponse{Groups: []*edgereelv1.BackupGroup{
					{Group: 1, HistoryComplete: true, Progress: seconds},
					{Group: 2, HistoryComplete: seconds >= 60, Progress: min(seconds, c.lastProgress), LastError: c.failure},
				}}, nil
			})
			if (err == nil) != c.finishes {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}
