package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
)

// backupVerify is `edgereel backup verify`.
type backupVerify struct {
	targetFlags
	Identity string `help:"File with a recipient's private key. Only with it does the command show that the backup can be restored." placeholder:"FILE" type:"path"`
	JSON     bool   `help:"Print JSON, see docs/cli-json.md."`
}

func (*backupVerify) Help() string {
	return `Downloads the whole backup. It checks every signature, size and digest, and that no
Raft entries or journal segments are missing. With --identity, it also decrypts every
object and rebuilds the newest state like a restore, which needs a voter's memory. It
writes nothing. Only a drill shows that the backup is recent and that the result serves.

Exit codes: 0 intact, 10 defective, 1 the target could not be read or this binary is too
old to judge it, 2 usage.

Examples:
  edgereel backup verify --target /mnt/backup
  edgereel backup verify --target /mnt/backup --identity key.txt --json`
}

// Run verifies a backup.
func (b *backupVerify) Run(ctx context.Context, std *streams) error {
	cfg, err := b.openSource(ctx, b.Identity)
	if err != nil {
		return err
	}
	defer func() { _ = cfg.Store.Close() }()
	shown := startProgress(std.err, progressWords{"verifying", "verified", "objects"}, 0, !b.JSON && isTerminal(std.err))
	cfg.Progress = shown.set
	report, err := restore.Verify(ctx, cfg)
	shown.end()
	switch {
	case err != nil:
	case b.JSON:
		err = printJSON(std.out, report)
	default:
		err = b.print(std.out, report)
	}
	if err == nil && !report.OK {
		return errVerdict
	}
	return err
}

func (b *backupVerify) print(out io.Writer, v *restore.Verification) error {
	fmt.Fprintf(out, "cluster   %s\nsigner    %s\nobjects   %d intact, %.1f MB\n", v.Cluster, strings.Join(v.Signers, ", "), v.Objects, float64(v.Bytes)/1e6)
	if b.Identity == "" {
		fmt.Fprintln(out, "contents  not checked; pass --identity")
	} else {
		fmt.Fprintf(out, "contents  %d objects decrypted\n", v.Decrypted)
	}
	for _, f := range v.Findings {
		fmt.Fprintf(out, "  %s: %s\n", f.Defect, f.Detail)
	}
	for _, what := range v.NotChecked {
		fmt.Fprintf(out, "Not checked: %s.\n", what)
	}
	if n := v.WithoutHistoryKey; n > 0 {
		fmt.Fprintf(out, "%d segments have no history key, so a restore with --segments also needs `edgereel backup history`.\n", n)
	}
	if slices.ContainsFunc(v.Findings, func(f restore.Finding) bool { return f.Defect == string(backup.ErrTruncatedTail) }) {
		fmt.Fprintln(out, "A copy of a live backup often has a truncated tail. Test such a copy with `edgereel backup drill --off-site`.")
	}
	printDependsOn(out, v.DependsOn)
	verdict := "The backup is intact."
	if !v.Restorable {
		verdict = "No defect was found. Pass --identity to check that the backup can be restored."
	}
	if !v.OK {
		verdict = fmt.Sprintf("The backup is NOT intact (defects: %d). See docs/operate/backup.md.", v.Defects)
	}
	_, err := fmt.Fprintln(out, "\n"+verdict)
	return err
}
