package cli

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// backupHistory is `edgereel backup history`.
type backupHistory struct {
	targetFlags
	Identity     string `help:"File with a recipient's private key." required:"" placeholder:"FILE" type:"path"`
	Out          string `help:"Existing directory that the voters use as storage.archive.folder." required:"" placeholder:"DIR" type:"path"`
	AllowMissing bool   `help:"Skip segments that are missing or damaged."`
	JSON         bool   `help:"Print JSON, see docs/cli-json.md."`
}

func (*backupHistory) Help() string {
	return `Copies a backup's journal segments to an archive directory, where running voters find
them. Use it after a restore with --segments if the voters cannot reach or decrypt the
old backup. The files are not encrypted, and get the permissions of the directory. If
the command is interrupted, run it again to continue.

Exit codes: 0 done, 1 failed, 2 usage.

Examples:
  edgereel backup history --target /mnt/backup --cluster-id prod --identity key.txt --out /mnt/archive`
}

// Run copies the segments.
func (b *backupHistory) Run(ctx context.Context, std *streams) error {
	cfg, err := b.openSource(ctx, b.Identity)
	if err != nil {
		return err
	}
	defer func() { _ = cfg.Store.Close() }()
	var shown *progress
	cfg.MayBeCopy = true
	cfg.AllowMissing, cfg.OnlyHistory, cfg.Progress = b.AllowMissing, true, func(done, total uint64) { shown.set(done, total) }
	job, err := restore.Open(ctx, cfg)
	if err != nil {
		return explainDefect(err, b.AllowMissing)
	}
	noteChange(ctx)
	shown = startProgress(std.err, progressWords{"copying", "copied", "segments"}, 0, !b.JSON && isTerminal(std.err))
	history, err := job.CopyHistory(ctx, objectstore.Dir{Root: b.Out})
	if shown.end(); err != nil {
		return explainDefect(err, b.AllowMissing)
	}
	if b.JSON {
		return printJSON(std.out, history)
	}
	for _, defect := range history.Missing {
		fmt.Fprintf(std.out, "Ignored: %s\n", defect)
	}
	_, err = fmt.Fprintf(std.out, "Copied %d segments to %s, which already had %d.\n`edgereel cluster status` lists the ranges that the voters have not found yet.\n", history.Copied, b.Out, history.Present)
	return err
}
