// Package drill rehearses a restore. It restores the newest backup into a scratch cluster
// of one node, which runs in this process on loopback, and checks that cluster.
//
// The scratch cluster has its own ID and CA, and no peers, archive or backup. The only
// write to the target is the drill's result.
package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
)

// Defects that only a drill detects.
const (
	errStale          backup.Defect = "stale_backup"
	errLedger         backup.Defect = "ledger_mismatch"
	errReplayMismatch backup.Defect = "replay_mismatch"
)

// Results of a phase.
const (
	Passed = "passed"
	Failed = "failed"
	// Skipped means that there was nothing to examine, and NotRun that an earlier phase failed.
	Skipped = "skipped"
	NotRun  = "not_run"
)

// skipped is returned by a phase that found nothing to examine.
type skipped string

func (s skipped) Error() string { return string(s) }

// Config describes a drill.
type Config struct {
	Restore restore.Config
	// MaxAge is the greatest acceptable age of the restore point, or 0 for no limit.
	MaxAge time.Duration
	// WorkDir is the parent of the scratch directory. The default is os.TempDir.
	WorkDir string
	// OnPhase is called when a phase has ended.
	OnPhase func(Phase)
}

// Report is the result of a drill.
type Report struct {
	Schema  int    `json:"schema"`
	OK      bool   `json:"ok"` // no phase failed
	Cluster string `json:"cluster"`
	Target  string `json:"target"`
	// Failure names the defect, such as corrupt_object, or else the phase, such as start_failed.
	Failure     string  `json:"failure,omitempty"`
	StartedAtMS int64   `json:"started_at_ms"`
	DurationMS  int64   `json:"duration_ms"`
	Phases      []Phase `json:"phases"`
	// Backup and Restored are absent if the drill did not get that far.
	Backup   *restore.Outline `json:"backup,omitempty"`
	Restored *restore.Result  `json:"restored,omitempty"`
	Recorded bool             `json:"recorded"` // the result was written to the target
}

// Phase is one step of a drill.
type Phase struct {
	Name string `json:"name"`
	// Result is passed, failed, skipped (there was nothing to examine) or not_run.
	Result     string `json:"result"`
	DurationMS int64  `json:"duration_ms"`
	Detail     string `json:"detail"`
}

// Drill is one rehearsal.
type Drill struct {
	Report Report

	cfg     Config
	dir     string
	job     *restore.Job
	scratch scratch
	// writtenOff has the parts of each journal that the cluster has declared lost.
	writtenOff map[uint32][]verify.Range
	// prunedSeq can be ahead of the backup, which deletes its segments last.
	prunedSeq map[uint32]uint64
}

// Run returns an error only if the drill could not begin, was interrupted or could not
// remove its files. Every other failure is in the report.
func Run(ctx context.Context, cfg Config) (d *Drill, err error) {
	began := cfg.Restore.Now()
	d = &Drill{cfg: cfg, Report: Report{Schema: 1, OK: true, Cluster: cfg.Restore.Cluster, Target: cfg.Restore.Store.String(), StartedAtMS: began.UnixMilli()}}
	if d.dir, err = os.MkdirTemp(cfg.WorkDir, "edgereel-drill-"); err != nil {
		return nil, fmt.Errorf("create the scratch directory: %w; pass an existing, writable --work-dir", err)
	}
	d.phase(ctx, "open", d.open)
	d.phase(ctx, "age", d.checkAge)
	d.phase(ctx, "restore", d.restore)
	d.phase(ctx, "players", d.checkPlayers)
	d.phase(ctx, "start", d.start)
	d.phase(ctx, "ledger", d.checkLedger)
	d.phase(ctx, "rounds", d.replayRounds)
	d.phase(ctx, "play", d.play)
	d.scratch.close()
	d.Report.DurationMS = cfg.Restore.Now().Sub(began).Milliseconds()
	return d, errors.Join(ctx.Err(), os.RemoveAll(d.dir))
}

func (d *Drill) phase(ctx context.Context, name string, run func(context.Context) (detail string, err error)) {
	p := Phase{Name: name, Result: NotRun}
	if d.Report.OK {
		began := d.cfg.Restore.Now()
		detail, err := run(ctx)
		p.Result, p.Detail, p.DurationMS = Passed, detail, d.cfg.Restore.Now().Sub(began).Milliseconds()
		if reason, ok := errors.AsType[skipped](err); ok {
			p.Result, p.Detail = Skipped, string(reason)
		} else if err != nil {
			p.Result, p.Detail = Failed, err.Error()
			d.Report.OK, d.Report.Failure = false, cmp.Or(string(backup.DefectOf(err)), name+"_failed")
		}
		d.cfg.OnPhase(p)
	}
	d.Report.Phases = append(d.Report.Phases, p)
}

// Record writes the result to the target, where the cluster's metrics come from.
func (d *Drill) Record(ctx context.Context) (err error) {
	r := &d.Report
	record := backup.Drill{FinishedMS: r.StartedAtMS + r.DurationMS, DurationMS: r.DurationMS, Failure: r.Failure}
	if r.Backup != nil {
		record.RestorePointMS = r.Backup.RestorePointMS
	}
	if r.OK {
		err = d.job.Reader().PutPassedDrill(ctx, record)
	} else {
		err = backup.PutFailedDrill(ctx, d.cfg.Restore.Store, r.Cluster, record)
	}
	r.Recorded = err == nil
	return err
}

func (d *Drill) open(ctx context.Context) (_ string, err error) {
	if d.job, err = restore.Open(ctx, d.cfg.Restore); err != nil {
		return "", err
	}
	d.Report.Backup = new(d.job.Outline())
	detail := "signed by " + d.Report.Backup.Signer
	if !d.Report.Backup.SignerPinned {
		detail += " (not pinned with --signer)"
	}
	for _, cluster := range d.Report.Backup.DependsOn {
		detail += "; its old history still depends on the backup of " + cluster
	}
	return detail, nil
}

func (d *Drill) checkAge(context.Context) (string, error) {
	pointMS := d.Report.Backup.RestorePointMS
	age := time.Duration(max(0, d.Report.StartedAtMS-pointMS)) * time.Millisecond
	detail := fmt.Sprintf("the restore point is %s, %s before the drill", restore.TimeText(pointMS), age)
	switch {
	case d.cfg.MaxAge == 0 || d.cfg.Restore.AsOfMS != 0:
		return "", skipped(detail + "; there is no limit")
	case age > d.cfg.MaxAge:
		return "", fmt.Errorf("%w: %s, and the limit is %s: run `edgereel doctor`", errStale, detail, d.cfg.MaxAge)
	}
	return detail, nil
}

func (d *Drill) checkPlayers(context.Context) (string, error) {
	if n := d.Report.Restored.CheckedPlayers; n > 0 {
		return fmt.Sprintf("%d players decrypted and found by name", n), nil
	}
	return "", skipped("the backup has no players")
}
