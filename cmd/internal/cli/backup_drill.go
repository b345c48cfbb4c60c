package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/drill"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/backup/restore"
)

// backupDrill is `edgereel backup drill`.
type backupDrill struct {
	targetFlags
	Identity string        `help:"File with a recipient's private key." required:"" placeholder:"FILE" type:"path"`
	MaxAge   time.Duration `help:"Fail if the backup is older than this; 0 accepts any age." default:"10m"`
	Segments uint64        `help:"Restore the newest N journal segments of each shard and sample the older ones; 0 restores all." default:"256" placeholder:"N"`
	WorkDir  string        `help:"Directory with space for one voter's data (default: the temporary directory)." placeholder:"DIR" type:"path"`
	Report   string        `help:"Also write the report to this file, as JSON if its name ends in .json." placeholder:"FILE" type:"path"`
	OffSite  bool          `help:"The target is a copy of a live backup, so it may lack the newest uploads. Implies --no-record."`
	NoRecord bool          `help:"Do not write the result to the target."`
	JSON     bool          `help:"Print JSON, see docs/cli-json.md."`
}

func (*backupDrill) Help() string {
	return `Restores the newest backup into a scratch cluster on loopback. It verifies the hash
chains and sums, replays sampled rounds, settles a new round, and removes the scratch
cluster. It never contacts the real cluster, which reads the result from the target.

Exit codes: 0 passed, 10 failed, 1 it could not run or save its result, 2 usage.

Examples:
  edgereel backup drill --target /mnt/backup --identity key.txt
  edgereel backup drill --target /mnt/backup --identity key.txt --report drill.json`
}

// Run rehearses a restore.
func (b *backupDrill) Run(ctx context.Context, std *streams) error {
	if b.MaxAge < 0 {
		return usage("--max-age must not be negative")
	}
	cfg, err := b.openSource(ctx, b.Identity)
	if err != nil {
		return err
	}
	defer func() { _ = cfg.Store.Close() }()
	cfg.Segments, cfg.Role, cfg.Rehearsal, cfg.MayBeCopy = b.Segments, lineage.Copy, true, b.OffSite
	words := progressWords{"checking", "checked", "items"}
	shown := startProgress(std.err, words, 0, false)
	cfg.Progress = func(done, total uint64) { shown.set(done, total) }
	d, err := drill.Run(ctx, drill.Config{Restore: cfg, MaxAge: b.MaxAge, WorkDir: b.WorkDir, OnPhase: func(p drill.Phase) {
		shown.end()
		fmt.Fprintf(std.err, "%s: %s\n", p.Name, p.Result)
		shown = startProgress(std.err, words, 0, false)
	}})
	if shown.end(); err != nil {
		return err
	}
	if !b.NoRecord && !b.OffSite && b.AsOf == nil { // a copy or an earlier state says nothing about the present backup
		noteChange(ctx)
		if err = d.Record(ctx); err != nil {
			err = fmt.Errorf("record the result in the target: %w; allow that write, or pass --no-record", err)
		}
	}
	if b.Report != "" {
		var text bytes.Buffer
		err = errors.Join(err, printDrill(&text, &d.Report, b.JSON || filepath.Ext(b.Report) == ".json"), os.WriteFile(b.Report, text.Bytes(), 0o600))
	}
	if err = errors.Join(err, printDrill(std.out, &d.Report, b.JSON)); err == nil && !d.Report.OK {
		return errVerdict
	}
	return err
}

func printDrill(out io.Writer, r *drill.Report, asJSON bool) error {
	if asJSON {
		return printJSON(out, r)
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "Restore drill of cluster %s from %s, started %s\n\nPHASE\tRESULT\tTIME\tDETAIL\n", r.Cluster, r.Target, restore.TimeText(r.StartedAtMS))
	var skipped []string
	for _, p := range r.Phases {
		fmt.Fprintf(table, "%s\t%s\t%.1f s\t%s\n", p.Name, p.Result, float64(p.DurationMS)/1000, strings.ReplaceAll(p.Detail, "\n", "; "))
		if p.Result == drill.Skipped {
			skipped = append(skipped, p.Name)
		}
	}
	if r.Restored != nil {
		printStops(table, r.Restored)
	}
	if r.OK {
		fmt.Fprintf(table, "\nThe drill passed in %.1f s.\n", float64(r.DurationMS)/1000)
	} else {
		fmt.Fprintf(table, "\nThe drill FAILED: %s. See docs/operate/backup.md.\n", r.Failure)
	}
	if len(skipped) > 0 {
		fmt.Fprintf(table, "Not checked: %s.\n", strings.Join(skipped, ", "))
	}
	return table.Flush()
}
