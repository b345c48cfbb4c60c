package doctor

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/node/backup"
)

const (
	// These two thresholds match the Prometheus alerts.
	backupStale = 5 * time.Minute
	drillStale  = 50 * time.Hour

	checkTarget = "check that the target exists and has free space, and that the voters can reach, read and write it"
	seeBehind   = "; see docs/reference/takeover.md#a-cluster-that-is-behind-its-backup"
)

// readBackup returns a voter's view of the backup.
func readBackup(ctx context.Context, c *admin.Client, node string) (*edgereelv1.GetBackupResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	caller, err := c.Node(node, c.Token)
	if err != nil {
		return nil, err
	}
	res, err := caller.GetBackup(ctx, &edgereelv1.GetBackupRequest{})
	if client.CodeOf(err) == "not_here" {
		return nil, nil // an edge
	}
	return res, err
}

// Notes returns the ages of the backup and its drill, or advice if they are not set up,
// and the areas on which others depend. They are not problems of the running cluster, which Diagnose reports.
func Notes(nodes []Node) []finding.Finding {
	return slices.Concat(reviewBackup(nodes).notes, areaNotes(nodes))
}

func (c *cluster) backup() {
	c.found = slices.Concat(c.found, reviewLineage(c.nodes), reviewBackup(c.nodes).problems)
}

// backupReview combines the voters' views. Each voter reports what it last read in the
// target, so the newest value counts.
type backupReview struct {
	areas         []admin.Area
	groups        map[uint32]*edgereelv1.BackupGroup
	drill, passed *edgereelv1.BackupDrill
	// wholeMS is the newest restore point that one voter sees for all groups.
	wholeMS          int64
	clocksMS         []int64
	reportersByError map[string][]string
	problems, notes  []finding.Finding
}

func newBackupReview() *backupReview {
	return &backupReview{groups: map[uint32]*edgereelv1.BackupGroup{}, reportersByError: map[string][]string{}}
}

func reviewBackup(nodes []Node) *backupReview {
	r := newBackupReview()
	r.areas = View(nodes).Areas()
	for _, n := range nodes {
		// The backup's age and the upload errors would suggest that the backup is at fault.
		if lacks := n.Backup.GetBehind(); lacks != "" {
			if n.Backup.GetReplacedBy() == "" { // otherwise it has been restored, which reviewLineage reports
				who := whoIsBehind(nodes)
				r.problems = append(r.problems, finding.Fail("backup", who.Subject()+" is behind its own backup, so it refuses writes: "+lacks, who.Advice()+seeBehind))
			}
			return r
		}
	}
	var without []string
	for _, n := range nodes {
		switch {
		case n.BackupErr != nil:
			r.problems = append(r.problems, finding.Warn("backup on "+n.Name, "not checked: "+n.BackupErr.Error(), "run `edgereel doctor` again"))
		case n.Backup.GetConfigured():
			r.add(n.Name, n.Backup)
		case n.Backup != nil:
			without = append(without, n.Name)
		}
	}
	const configure = "set backup.target and backup.recipients on every voter; see docs/operate/backup.md"
	if len(r.clocksMS) == 0 {
		if len(without) > 0 {
			r.notes = append(r.notes, finding.Warn("backup", "none is configured: if all voters' disks are lost, so is the ledger", configure))
		}
		return r
	}
	r.judgeBackup()
	r.judgeDrill()
	for _, text := range slices.Sorted(maps.Keys(r.reportersByError)) {
		r.problems = append(r.problems, finding.Warn("backup target", "reported by "+strings.Join(r.reportersByError[text], ", ")+": "+text, checkTarget))
	}
	if len(without) > 0 {
		r.problems = append(r.problems, finding.Warn("backup", "it is not configured on "+strings.Join(without, ", ")+", so it can stop after a failover", configure))
	}
	return r
}

// whoIsBehind names areas only if no voter has stopped the whole cluster.
func whoIsBehind(nodes []Node) (who backup.Behind) {
	whole := false
	for _, n := range nodes {
		whole = whole || n.Backup.GetBehind() != "" && len(n.Backup.GetBehindAreas()) == 0
		who.Areas, who.Growing = append(who.Areas, n.Backup.GetBehindAreas()...), who.Growing || n.Backup.GetGrowingElsewhere()
	}
	if who.Areas = slices.Compact(slices.Sorted(slices.Values(who.Areas))); whole {
		who.Areas = nil
	}
	return who
}

func (r *backupReview) add(node string, view *edgereelv1.GetBackupResponse) {
	r.clocksMS = append(r.clocksMS, view.GetNowMs())
	failed := false // one error per node is enough, because the groups share a target
	oldestMS := int64(math.MaxInt64)
	for _, g := range view.GetGroups() {
		oldestMS = min(oldestMS, g.GetRestorePointMs())
		if g.GetRestorePointMs() >= r.groups[g.GetGroup()].GetRestorePointMs() {
			r.groups[g.GetGroup()] = g
		}
		if text := g.GetLastError(); text != "" && !failed {
			r.reportersByError[text], failed = append(r.reportersByError[text], node), true
		}
	}
	r.wholeMS = max(r.wholeMS, oldestMS)
	if d := view.GetLastDrill(); d.GetFinishedMs() > r.drill.GetFinishedMs() {
		r.drill = d
	}
	if d := view.GetLastPassedDrill(); d.GetFinishedMs() > r.passed.GetFinishedMs() {
		r.passed = d
	}
}

// age uses the median of the voters' clocks, so that one wrong clock does not matter.
func (r *backupReview) age(timeMS int64) time.Duration {
	nowMS := slices.Sorted(slices.Values(r.clocksMS))[len(r.clocksMS)/2]
	return (time.Duration(max(nowMS-timeMS, 0)) * time.Millisecond).Round(time.Second)
}

func (r *backupReview) judgeBackup() {
	var oldest *edgereelv1.BackupGroup
	complete := true
	for _, g := range r.groups {
		if oldest == nil || g.GetRestorePointMs() < oldest.GetRestorePointMs() {
			oldest = g
		}
		complete = complete && g.GetHistoryComplete()
	}
	const watch = "wait for the upload, and check the voters' logs if this persists"
	switch pointMS := oldest.GetRestorePointMs(); {
	case pointMS == 0 && len(r.reportersByError) > 0:
		r.problems = append(r.problems, finding.Fail("backup", "the voters find none that can be restored"+r.whoseIsLate(), checkTarget))
	case pointMS == 0:
		r.notes = append(r.notes, finding.Warn("backup", "the first one is not complete yet"+r.whoseIsLate(), watch))
	case r.age(pointMS) > backupStale:
		r.problems = append(r.problems, finding.Fail("backup", fmt.Sprintf("it is %s old%s: a restore would lose everything since then", r.age(pointMS), r.whoseIsLate()), checkTarget))
	case r.age(r.wholeMS) > backupStale && len(r.reportersByError) > 0:
		r.problems = append(r.problems, finding.Fail("backup", "no voter's target has a current backup of all shards", "set backup.target to the same bucket or shared directory on every voter"))
	case !complete:
		r.notes = append(r.notes, finding.Warn("backup", fmt.Sprintf("it is %s old, but lacks old journal segments or game modules", r.age(pointMS)), watch))
	default:
		r.notes = append(r.notes, finding.Good("backup", fmt.Sprintf("it is %s old", r.age(pointMS))))
	}
}

func (r *backupReview) judgeDrill() {
	const check = "restore drill"
	passed := "none has passed"
	if r.passed != nil {
		passed = fmt.Sprintf("it last passed %s ago", r.age(r.passed.GetFinishedMs()))
	}
	switch {
	case r.drill == nil:
		r.notes = append(r.notes, finding.Warn(check, "none has run, so the backup is untested", "schedule it; see docs/operate/backup.md#schedule-the-drill"))
	case !r.drill.GetPassed():
		says := fmt.Sprintf("it failed %s ago with %q; %s", r.age(r.drill.GetFinishedMs()), r.drill.GetFailure(), passed)
		r.problems = append(r.problems, finding.Fail(check, says, "read its report, fix the cause, run `edgereel backup now`, and repeat the drill"))
	case r.age(r.drill.GetFinishedMs()) > drillStale:
		r.problems = append(r.problems, finding.Warn(check, passed, "read the log of edgereel-drill.service or of the drill's CronJob"))
	default:
		r.notes = append(r.notes, finding.Good(check, passed))
	}
}
