package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/admin"
	"github.com/edgereel/edgereel/internal/util/wait"
)

const backupPoll = 250 * time.Millisecond

// backupNow is `edgereel backup now`.
type backupNow struct {
	reachFlags
	Within time.Duration `help:"How long to wait. The uploads continue afterwards." default:"10m" placeholder:"DURATION" name:"timeout" aliases:"within"`
}

// Help is shown by --help.
func (*backupNow) Help() string {
	return `Takes a new snapshot of every shard and of the registry, and waits until the target
has them and all older history. Objects that have vanished are uploaded again. The
backup runs continuously without this command. Use it to confirm new settings, or
before maintenance. It requires the admin role.

Exit codes: 0 the backup is complete, 1 failed or not finished in time, 2 usage.

Examples:
  edgereel backup now
  edgereel backup now --timeout 2h --json`
}

// Run requests the snapshots and waits for them.
func (c *backupNow) Run(ctx context.Context, std *streams) error {
	return c.within(ctx, std, c.Within, func(ctx context.Context, h *admin.Client) error {
		request, err := requestBackup(ctx, h)
		if call, ok := errors.AsType[*client.Error](err); ok && (call.Effect == client.Unknown || call.Code == "unavailable") {
			call.Hint = "Check the target with `edgereel backup status`. It is safe to request the backup again."
		}
		if err != nil {
			return err
		}
		for shown := "the cluster"; ; {
			res, err := getBackup(ctx, h)
			if err != nil {
				return fmt.Errorf("wait for %s: %w", shown, err)
			}
			pending := pendingBackups(res, request.GetRequestedMs())
			if pending == "" {
				return newBackupStatusReport(res).write(std.out, c.JSON)
			}
			if pending != shown {
				shown = pending
				fmt.Fprintf(std.err, "Waiting for %s\n", pending)
			}
			if !wait.For(ctx, backupPoll) {
				return fmt.Errorf("stopped waiting for %s; the uploads continue, see `edgereel backup status`", pending)
			}
		}
	})
}

// requestBackup has a short timeout, so that an unavailable target is reported soon.
func requestBackup(ctx context.Context, h *admin.Client) (*edgereelv1.BackUpNowResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	if _, err := getBackup(ctx, h); err != nil {
		return nil, err
	}
	return admin.Ask(ctx, h, (*client.NodeCaller).BackUpNow, &edgereelv1.BackUpNowRequest{})
}

// pendingBackups describes the groups that are not finished, or returns "".
func pendingBackups(res *edgereelv1.GetBackupResponse, requestedMS int64) string {
	var pending []string
	for _, g := range res.GetGroups() {
		if g.GetSnapshotMs() < requestedMS {
			pending = append(pending, withNote(backupGroupName(g.GetGroup()), g.GetLastError()))
		} else if !g.GetHistoryComplete() {
			pending = append(pending, withNote("the history of "+backupGroupName(g.GetGroup()), g.GetLastError()))
		}
	}
	return strings.Join(pending, ", ")
}
