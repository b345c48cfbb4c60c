package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/shards/placement"
)

const backupPoll = 250 * time.Millisecond

// backupNow is `edgereel backup now`.
type backupNow struct {
	reachFlags
	Within time.Duration `help:"How long to wait. The uploads continue afterwards." default:"10m" placeholder:"DURATION" name:"timeout"`
}

func (*backupNow) Help() string {
	return `Takes a new snapshot of every shard and of the registry, and waits until the target
has them and all older history. Objects that have vanished are uploaded again. The
backup runs continuously without this command. Use it to confirm new settings, or
before maintenance. It requires the admin role. The default timeout counts only time
without progress.

Exit codes: 0 the backup is complete, 1 failed or not finished in time, 2 usage.

Examples:
  edgereel backup now
  edgereel backup now --timeout 2h --json`
}

// Run requests the snapshots and waits for them.
func (c *backupNow) Run(ctx context.Context, std *streams, parsed *kong.Context) error {
	h, err := c.connect(ctx, admin.Options{Progress: std.err})
	if err != nil {
		return err
	}
	defer h.Close()
	ctx, cancel := withTransferTimeout(ctx, parsed, c.Within)
	defer cancel()
	request, err := requestBackup(ctx, h)
	if call, ok := errors.AsType[*client.Error](err); ok && (call.Effect == client.Unknown || call.Code == "unavailable") {
		call.Hint = "Check the target with `edgereel backup status`. It is safe to request the backup again."
	}
	if err != nil {
		return err
	}
	res, err := awaitBackup(ctx, std.err, request.GetRequestedMs(), func() (*edgereelv1.GetBackupResponse, error) { return getBackup(ctx, h) })
	if err != nil {
		return err
	}
	return newBackupStatusReport(res).write(std.out, c.JSON)
}

// awaitBackup polls until a request is fulfilled, and reports the uploads' progress to ctx.
func awaitBackup(ctx context.Context, messages io.Writer, requestedMS int64, get func() (*edgereelv1.GetBackupResponse, error)) (*edgereelv1.GetBackupResponse, error) {
	last := map[uint32]uint64{}
	for shown := "the cluster"; ; {
		res, err := get()
		if err != nil {
			return nil, fmt.Errorf("wait for %s: %w", shown, err)
		}
		pending := pendingBackups(res, requestedMS)
		if pending == "" {
			return res, nil
		}
		for _, g := range res.GetGroups() {
			// A finished group keeps uploading new segments, and a failing one repeats the same bytes.
			finished := g.GetSnapshotMs() >= requestedMS && g.GetHistoryComplete()
			if !finished && g.GetLastError() == "" && g.GetProgress() != last[g.GetGroup()] {
				stall.Progress(ctx)
			}
			last[g.GetGroup()] = g.GetProgress()
		}
		if pending != shown {
			shown = pending
			fmt.Fprintf(messages, "Waiting for %s\n", pending)
		}
		if !wait.For(ctx, backupPoll) {
			return nil, fmt.Errorf("stopped waiting for %s; the uploads continue, see `edgereel backup status`", pending)
		}
	}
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
			pending = append(pending, withNote(placement.GroupName(g.GetGroup()), g.GetLastError()))
		} else if !g.GetHistoryComplete() {
			pending = append(pending, withNote("the history of "+placement.GroupName(g.GetGroup()), g.GetLastError()))
		}
	}
	return strings.Join(pending, ", ")
}
