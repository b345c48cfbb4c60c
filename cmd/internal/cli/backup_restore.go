package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// backupRestore is `edgereel backup restore`.
type backupRestore struct {
	targetFlags
	Identity        string         `help:"File with a recipient's private key." required:"" placeholder:"FILE" type:"path"`
	Plan            string         `help:"Plan of the new cluster, with a new cluster ID (default for a takeover: the plan in the backup, with the next ID)." placeholder:"FILE" type:"path"`
	Out             string         `help:"Output directory. It must be new or empty, or hold an interrupted restore (default: the new cluster's ID)." placeholder:"DIR" type:"path"`
	As              *lineage.Role  `help:"What the new cluster is: a takeover stops the old one's writes, and a copy is for tests." enum:"takeover,copy" placeholder:"ROLE"`
	Area            string         `help:"Restore only this area, while the others keep playing. It needs --as takeover, and keeps all credentials." placeholder:"AREA"`
	Cluster         string         `help:"With --area, the administrators' cluster file or name (default: $$EDGEREEL_CLUSTER)." placeholder:"FILE" type:"path"`
	KeepCredentials bool           `help:"Let casinos keep their tokens and the old CA certificate after a takeover. Do not pass it if a key may have leaked."`
	Time            *string        `help:"Restore the operations up to this time, in UTC unless it has a zone (default: all)." placeholder:"TIME"`
	Segments        *uint64        `help:"Download only the newest N journal segments of each shard; the voters read the rest from the target. 0 downloads all (default: 16, or 0 with --plan)." placeholder:"N"`
	Wait            *time.Duration `help:"How long a takeover waits for the old hosts' last uploads (default: 32s plus their upload interval). Pass 0s only if you have stopped them all." placeholder:"DURATION"`
	DryRun          bool           `help:"Only print what would be restored."`
	AllowMissing    bool           `help:"Restore as much as possible from a damaged backup."`
	Yes             bool           `help:"Do not ask for confirmation."`
	JSON            bool           `help:"Print JSON, see docs/cli-json.md."`
}

// restoreReport is the --json output of backup restore.
type restoreReport struct {
	Schema int             `json:"schema"`
	Backup restore.Outline `json:"backup"`
	// Plan is the plan from the backup, as YAML. It is absent with --plan.
	Plan string `json:"plan,omitempty"`
	// Restored and Cluster are absent with --dry-run.
	Restored *restore.Result `json:"restored,omitempty"`
	// Undone is what operators must reconcile. It is absent after a dry run.
	Undone  *restore.Undone `json:"undone,omitempty"`
	Cluster *initReport     `json:"cluster,omitempty"` // as printed by cluster init
}

func (*backupRestore) Help() string {
	return `Creates a new cluster from a backup. The result is a directory like that of cluster
init, in which every voter has its data. The command starts nothing, and prints the
remaining steps. A takeover finds the nodes and their settings in the backup. To change
them, edit the plan that --dry-run prints, and pass it as --plan.

To replace production, stop what is left of the old cluster and pass --as takeover. Its
hosts then refuse writes if they return. For a test, pass --as copy. On a terminal, the
command asks for an omitted --as unless you pass --yes. Only a dry run needs neither.

Player blocks, the player directory, releases and keys come from the end of the backup,
even with --time. Later payments, rounds and grants are listed in DIR/undone-*.csv; see
docs/reference/reconcile.md. Money that was paid out later is reserved, and open rounds are
frozen. All old tokens become invalid, except those of the brands with --keep-credentials;
see docs/operate/disasters.md.

With --area, the cluster keeps its ID, and the result has only that area's voters. Stop
them first. The other areas must be running, with a quorum of the registry.

With --segments, the time to restore does not depend on the length of the history. After
an interruption, repeat the command. It keeps what it has downloaded from S3.

Exit codes: 0 done, 1 rejected or failed, 2 usage.

Examples:
  edgereel backup restore --target /mnt/backup --identity key.txt --as takeover
  edgereel backup restore --target /mnt/backup --identity key.txt --as takeover --area us
  edgereel backup restore --target /mnt/backup --identity key.txt --plan plan.yaml --out prod-2 --time 2026-11-01T08:30:00Z --dry-run`
}

// Run restores a backup.
func (b *backupRestore) Run(ctx context.Context, std *streams) error {
	atMS := backup.Latest
	if b.Time != nil { // an empty value, such as an unset variable, must not mean the latest state
		var err error
		if atMS, err = parseTimeMS("--time", *b.Time, time.Now()); err != nil {
			return err
		}
	}
	if b.Wait != nil && *b.Wait < 0 {
		return usage("--wait must not be negative")
	}
	if b.Area != "" {
		return b.restoreArea(ctx, std)
	}
	if in, ok := std.in.(*os.File); ok && isTerminal(in) {
		if err := b.askRole(std); err != nil {
			return err
		}
	}
	if b.As == nil && !b.DryRun {
		return usage("nothing was restored: pass --as takeover to replace production, or --as copy for a test")
	}
	if b.KeepCredentials && !b.isTakeover() {
		return usage("--keep-credentials needs --as takeover, because no other cluster may accept production's tokens")
	}
	plan, err := b.readPlan()
	if err != nil {
		return err
	}
	cfg, err := b.openSource(ctx, b.Identity)
	if err != nil {
		return err
	}
	defer func() { _ = cfg.Store.Close() }()
	var shown *progress
	endProgress := sync.OnceFunc(func() { shown.end() })
	cfg.KeepCredentials, cfg.MayBeCopy = b.KeepCredentials, true
	cfg.Wait, cfg.Notify = b.Wait, func(text string) {
		endProgress()
		fmt.Fprintln(std.err, text)
	}
	cfg.AtMS, cfg.AllowMissing, cfg.Progress = atMS, b.AllowMissing, func(done, total uint64) { shown.set(done, total) }
	if b.As != nil {
		cfg.Role = *b.As
	}
	job, stored, err := b.open(ctx, cfg, &plan)
	if err == nil {
		plan, err = job.Fit(plan)
	}
	if err != nil {
		return explainDefect(err, b.AllowMissing)
	}
	if b.Out, err = filepath.Abs(cmp.Or(b.Out, plan.Cluster)); err != nil {
		return err
	}
	if err := restore.CheckOutput(b.Out); err != nil {
		return fmt.Errorf("%w as --out", err)
	}
	report := &restoreReport{Schema: 1, Backup: job.Outline(), Plan: string(stored)}
	switch {
	case b.DryRun && b.JSON:
		return printJSON(std.out, report)
	case b.DryRun:
		return b.printOutline(std.out, job, plan, stored)
	}
	if err := errors.Join(b.printOutline(std.err, job, plan, stored), b.confirm(std, plan.Cluster)); err != nil {
		return err
	}
	shown = startProgress(std.err, progressWords{"restoring", "restored", "objects"}, 0, !b.JSON && isTerminal(std.err))
	report.Restored, err = job.Run(ctx, plan, b.Out)
	if errors.Is(err, objectstore.ErrCold) && *b.Segments == 0 {
		err = fmt.Errorf("%w; with --segments 16, a restore needs no old segment", err)
	}
	if errors.Is(err, restore.ErrRecorded) {
		noteChange(ctx)
	}
	if endProgress(); err != nil {
		return explainDefect(err, b.AllowMissing)
	}
	noteChange(ctx)
	report.Backup, report.Undone = job.Outline(), report.Restored.Undone
	if report.Cluster, err = writeClusterFile(provision.Folder(b.Out), plan, time.Now()); err == nil && stored != nil {
		err = durable.WriteFile(filepath.Join(b.Out, "plan.yaml"), stored, 0o600)
	}
	if err != nil {
		return fmt.Errorf("%w; remove %s and restore again", err, b.Out)
	}
	if b.JSON {
		return printJSON(std.out, report)
	}
	return b.printResult(std.out, report, plan)
}

func explainDefect(err error, allowMissing bool) error {
	switch backup.DefectOf(err) {
	case "", backup.ErrNoBackup, backup.ErrGap, backup.ErrWrongKey, backup.ErrWrongSigner, backup.ErrNewerFormat:
		return err
	case restore.ErrUnevenEnds:
		return fmt.Errorf("%w; if no target has more, --allow-missing restores each shard as far as it goes, and --area restores only an area that is lost", err)
	case backup.ErrChainMismatch:
		return fmt.Errorf("%w; try the version of Edgereel that wrote the backup", err)
	case restore.ErrMissingModule:
		return fmt.Errorf("%w; its upload may not have finished: if the cluster still runs, wait for `edgereel backup now`; otherwise --allow-missing restores without that game version", err)
	default:
		if allowMissing {
			return err
		}
		return fmt.Errorf("%w; `edgereel backup verify` lists all defects, and --allow-missing restores what is intact", err)
	}
}

// askRole has no default, because either role does harm if the other was meant.
func (b *backupRestore) askRole(std *streams) error {
	if b.As != nil || b.Yes || b.DryRun {
		return nil
	}
	fmt.Fprint(std.err, "A takeover replaces production, whose old hosts then refuse writes. A copy is for tests.\nType takeover or copy: ")
	line, _ := bounded.Answer(std.in)
	role := lineage.Role(strings.ToLower(line))
	if role != lineage.Takeover && role != lineage.Copy {
		return usage("nothing was restored: type takeover or copy, or pass it as --as")
	}
	b.As = &role
	return nil
}

func (b *backupRestore) confirm(std *streams, cluster string) error {
	if b.Yes {
		return nil
	}
	return confirmCluster(std, "the new cluster", cluster)
}

func confirmCluster(std *streams, which, cluster string) error {
	fmt.Fprintf(std.err, "Type the ID of %s to continue: ", which)
	if line, _ := bounded.Answer(std.in); line != cluster {
		return fmt.Errorf("%w: type %s, or pass --yes to run without a prompt", errNotConfirmed, cluster)
	}
	return nil
}

// manySegments is the number of segments in a shard above which --segments is suggested.
const manySegments = 1000

// activeBackupAge is the age below which a backup's cluster may still be running. An idle one
// uploads at least once a minute.
const activeBackupAge = 75 * time.Second

func (b *backupRestore) printOutline(out io.Writer, job *restore.Job, plan provision.Plan, stored []byte) error {
	o := job.Outline()
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "Restore of cluster %s as %s, into %s\n\nsigner\t%s\n", o.Cluster, plan.Cluster, b.Out, o.Signer)
	fmt.Fprintf(table, "backup complete up to\t%s (UTC)\n", restore.TimeText(o.RestorePointMS))
	if o.TimeMS != 0 {
		fmt.Fprintf(table, "undo operations after\t%s (UTC) in shard time\n", restore.TimeText(o.TimeMS))
	}
	fmt.Fprintf(table, "voters\t%s\n\nSHARD\tHOME\tSNAPSHOT\tREPLAY\tSEGMENTS\tLAST SEQUENCE\n", strings.Join(plan.AllVoters(), ", "))
	homes := map[uint32]string{}
	for _, s := range plan.Nodes[0].Config.Shards {
		homes[s.ID] = s.Home
	}
	for _, s := range o.Shards {
		fmt.Fprintf(table, "%d\t%s\t%s\t%.1f MB\t%d\t%d\n", s.Shard, cmp.Or(homes[s.Shard], "(added)"), timeOf(s.SnapshotTimeMS), float64(s.ReplayBytes)/1e6, s.Segments, s.NewestSeq)
	}
	fmt.Fprintln(table)
	if *b.Segments == 0 && slices.ContainsFunc(o.Shards, func(s restore.ShardOutline) bool { return s.Segments > manySegments }) {
		fmt.Fprintln(table, "The journal is long. To serve sooner, pass --segments 16; see docs/reference/restore.md.")
	}
	if stored != nil {
		fmt.Fprintf(table, "The backup has this plan. To change it, save it to a file and pass --plan.\n\n%s\n", stored)
	}
	if err := b.printOmitted(table, job, plan); err != nil {
		return err
	}
	printTimeAhead(table, o)
	printSources(table, o)
	if !o.SignerPinned {
		fmt.Fprintln(table, "Compare the signer with your records, or pass it as --signer.")
	}
	replaces, unreached := job.Replaces(plan.Cluster)
	b.printRole(table, o, replaces)
	printUnreached(table, unreached)
	b.printOtherTarget(table, job)
	if !plan.Nodes[0].Config.Backup.Enabled() {
		fmt.Fprintln(table, "The plan has no backup section, so the new cluster will not be backed up.")
	}
	if a := plan.Nodes[0].Config.Analytics; a.URL != "" {
		fmt.Fprintf(table, "For reports, give each voter %s, and log the service at %s in to the new cluster.\n", a.SecretFile, a.URL)
	}
	printMissing(table, o)
	if b.DryRun {
		fmt.Fprintln(table, "Nothing was written.")
	}
	return table.Flush()
}

// printRole explains what the restore means for other clusters.
func (b *backupRestore) printRole(out io.Writer, o restore.Outline, replaces []string) {
	for _, cluster := range o.Related {
		fmt.Fprintf(out, "Cluster %s has operations that this backup lacks. Its player blocks and limits are restored, and a successor's erasures. Its payments count as undone.\n", cluster)
	}
	switch {
	case b.As == nil:
		fmt.Fprintf(out, "The restore needs --as takeover, which stops the writes of cluster %s, or --as copy for a test.\n", cmp.Or(o.ReplacedBy, o.Cluster))
	case *b.As == lineage.Copy:
		fmt.Fprintln(out, "This is a test copy. It holds production's keys and personal data, so protect it like production.")
		return
	default:
		fmt.Fprintf(out, "This is a takeover. These clusters will refuse writes: %s.\n", strings.Join(replaces, ", "))
		if !b.KeepCredentials {
			fmt.Fprintln(out, "Without --keep-credentials, every casino needs a new token and a new CA certificate.")
		}
	}
	if o.ReplacedBy != "" {
		fmt.Fprintf(out, "Cluster %s has taken over from %s. To keep its payments, restore it instead: --cluster-id %[1]s\n", o.ReplacedBy, o.Cluster)
	} else if time.Since(time.UnixMilli(o.RestorePointMS)) < activeBackupAge {
		fmt.Fprintf(out, "Cluster %s may still be running, because its backup has just grown. If it serves players, it may need no takeover.\nTo replace it, stop it first, or its last payments and blocks may be lost.\n", o.Cluster)
	}
}

// printTimeAhead warns if a time from the clocks would undo too much.
func printTimeAhead(out io.Writer, o restore.Outline) {
	var shards []uint32
	var most time.Duration
	for _, s := range o.Shards {
		if s.TimeAheadMS > 0 {
			shards, most = append(shards, s.Shard), max(most, time.Duration(s.TimeAheadMS)*time.Millisecond)
		}
	}
	if len(shards) > 0 {
		fmt.Fprintf(out, "Around that time, shard time was about %[1]s ahead of the clocks in %[2]s, as after they were set back.\n"+
			"If --time comes from a clock or a log, the restore also undoes about %[1]s before it. Take it from `edgereel wallet statement --json` instead.\n",
			most.Round(time.Second), admin.GroupNames(shards))
	}
}

// printSources explains what is unusual about where the data comes from.
func printSources(out io.Writer, o restore.Outline) {
	if o.LacksNewest {
		fmt.Fprintln(out, "The target lacks its newest uploads, as is usual in a copy of a live backup. If it is the original, they were deleted.")
	}
	fmt.Fprintf(out, "Payments, token revocations and self-exclusions after %s may be missing.\n", restore.TimeText(o.RestorePointMS))
	if o.AsOfMS != 0 {
		fmt.Fprintf(out, "The bucket is read as of %s (UTC). Later payments and blocks of %s are lost.\n", restore.TimeText(o.AsOfMS), o.Cluster)
	}
	printDependsOn(out, o.DependsOn)
	if o.NeedsHistoryCommand {
		fmt.Fprintln(out, "Voters cannot decrypt the oldest segments. Pass --segments 0, or add them later with `edgereel backup history`.")
	}
}

func printDependsOn(out io.Writer, clusters []string) {
	for _, cluster := range clusters {
		fmt.Fprintf(out, "The old history still depends on the backup of cluster %s, so keep that backup.\n", cluster)
	}
}

func printMissing(out io.Writer, o restore.Outline) {
	for _, reason := range o.Unread {
		fmt.Fprintf(out, "Not read: %s. If players used it, repeat its blocks, limits and erasures.\n", reason)
	}
	for _, defect := range o.Missing {
		fmt.Fprintf(out, "Ignored: %s\n", defect)
	}
	if len(o.Missing) > 0 {
		fmt.Fprintln(out, "The backup is damaged. Compare recent payments and player blocks with the operators' records.")
	}
}

// printStops writes the rows of a table with the last restored position of each shard.
func printStops(table io.Writer, result *restore.Result) {
	fmt.Fprintln(table, "\nSHARD\tSEQUENCE\tTIME (UTC)\tUNDONE\tWALLETS\tHASH")
	for _, s := range result.Shards {
		fmt.Fprintf(table, "%d\t%d\t%s\t%d\t%d\t%s\n", s.Shard, s.ShardSeq, restore.TimeText(s.TimeMS), s.Undone, s.Wallets, s.Hash)
	}
}

func (b *backupRestore) printResult(out io.Writer, r *restoreReport, plan provision.Plan) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	printStops(table, r.Restored)
	var wallets, blocks, erasures int
	for _, s := range r.Restored.Shards {
		wallets, blocks, erasures = wallets+s.AddedWallets, blocks+s.AddedBlocks, erasures+s.AddedErasures
	}
	fmt.Fprintf(table, "\nEpoch %d adds %d empty wallets, %d block operations and %d erasures from the newest state.\n", r.Restored.Epoch, wallets, blocks, erasures)
	printMissing(table, r.Backup)
	if cause := r.Restored.RecordError; cause != "" {
		fmt.Fprintf(table, "The target has no record of this restore (%s). The new voters write it to their own target.\n", cause)
	}
	printHostNeeds(table, plan)
	if err := errors.Join(table.Flush(), r.Cluster.write(out)); err != nil {
		return err
	}
	b.printNextSteps(table, r)
	return table.Flush()
}
