package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// backupStatus is `edgereel backup status`.
type backupStatus struct{ reachFlags }

// backupStatusReport is the --json output of backup status and backup now.
type backupStatusReport struct {
	Schema            int                 `json:"schema"`
	Target            string              `json:"target"`
	Signer            string              `json:"signer"` // the value for --signer
	Recipients        []string            `json:"recipients"`
	RestorePointMS    int64               `json:"restore_point_ms"`     // the backup has everything before this time; 0 if it cannot be restored yet
	LastDrillMS       int64               `json:"last_drill_ms"`        // 0 if there was no drill
	LastPassedDrillMS int64               `json:"last_passed_drill_ms"` // 0 if no drill has passed
	Groups            []backupGroupStatus `json:"groups"`
	ReplacedBy        string              `json:"replaced_by,omitempty"` // the cluster that has taken over
	Successors        []string            `json:"successors,omitempty"`  // later clusters that were not declared
	Behind            string              `json:"behind,omitempty"`      // what the cluster lacks of its own backup
	// BehindAreas lists the areas that refuse writes, unless the whole cluster does.
	BehindAreas []string `json:"behind_areas,omitempty"`
	// GrowingElsewhere is true if another cluster still extends the backup that this one is behind.
	GrowingElsewhere bool `json:"growing_elsewhere,omitempty"`
	// DependsOn lists the clusters whose backups hold old segments that this one lacks so far.
	DependsOn []string `json:"depends_on,omitempty"`
}

type backupGroupStatus struct {
	Group           uint32 `json:"group"` // a shard ID, or 0 for the registry
	Node            string `json:"node"`  // the node that last uploaded the group
	RestorePointMS  int64  `json:"restore_point_ms"`
	SnapshotMS      int64  `json:"snapshot_ms"`
	Seq             uint64 `json:"seq"`
	HistoryComplete bool   `json:"history_complete"` // whether all older segments or modules are uploaded
	Error           string `json:"error"`
}

var errBackupOff = errors.New("a voter has no backup target: set backup.target and backup.recipients in each voter's node.yaml, and restart the voters one at a time")

func (*backupStatus) Help() string {
	return `Asks the cluster how recent its backup is, which nodes upload it, and what is failing.
It requires the auditor or admin role.

Exit codes: 0 shown, 1 no response or no backup is configured, 2 usage.

Examples:
  edgereel backup status
  edgereel backup status --json | jq -r .signer`
}

// Run prints the state of the backup.
func (c *backupStatus) Run(ctx context.Context, std *streams) error {
	return c.within(ctx, std, readTime, func(ctx context.Context, h *admin.Client) error {
		res, err := getBackup(ctx, h)
		if err != nil {
			return err
		}
		return newBackupStatusReport(res).write(std.out, c.JSON)
	})
}

func getBackup(ctx context.Context, h *admin.Client) (*edgereelv1.GetBackupResponse, error) {
	res, err := admin.Ask(ctx, h, (*client.NodeCaller).GetBackup, &edgereelv1.GetBackupRequest{})
	if err == nil && !res.GetConfigured() {
		err = errBackupOff
	}
	return res, err
}

func newBackupStatusReport(res *edgereelv1.GetBackupResponse) backupStatusReport {
	r := backupStatusReport{
		Schema: 1, Target: res.GetTarget(), Signer: res.GetSigner(), Recipients: res.GetRecipients(), RestorePointMS: res.GetRestorePointMs(),
		LastDrillMS: res.GetLastDrill().GetFinishedMs(), LastPassedDrillMS: res.GetLastPassedDrill().GetFinishedMs(),
		ReplacedBy: res.GetReplacedBy(), Successors: res.GetSuccessors(), Behind: res.GetBehind(), GrowingElsewhere: res.GetGrowingElsewhere(),
	}
	r.DependsOn, r.BehindAreas = res.GetDependsOn(), res.GetBehindAreas()
	for _, g := range res.GetGroups() {
		r.Groups = append(r.Groups, backupGroupStatus{g.GetGroup(), g.GetNode(), g.GetRestorePointMs(), g.GetSnapshotMs(), g.GetSeq(), g.GetHistoryComplete(), g.GetLastError()})
	}
	return r
}

func (r backupStatusReport) write(out io.Writer, asJSON bool) error {
	if asJSON {
		return printJSON(out, r)
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "Target\t%s\nSigner\t%s\nRestore point\t%s\nLast passed drill\t%s\n", r.Target, r.Signer, backupTime(r.RestorePointMS), backupTime(r.LastPassedDrillMS))
	if r.LastDrillMS > r.LastPassedDrillMS {
		fmt.Fprintf(table, "Last failed drill\t%s\n", backupTime(r.LastDrillMS))
	}
	if r.ReplacedBy != "" {
		fmt.Fprintf(table, "Replaced by\t%s; this cluster refuses writes\n", r.ReplacedBy)
	} else if r.Behind != "" {
		who := backup.Behind{Areas: r.BehindAreas, Growing: r.GrowingElsewhere}
		fmt.Fprintf(table, "Behind the backup\t%s; %s refuses writes\nWhat to do\t%s\n", r.Behind, who.Subject(), who.Advice())
	}
	for _, successor := range r.Successors {
		fmt.Fprintf(table, "Undeclared successor\t%s; see edgereel backup declare --help\n", successor)
	}
	fmt.Fprintln(table, "\nGROUP\tNODE\tRESTORE POINT\tSNAPSHOT\tHISTORY")
	for _, g := range r.Groups {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", placement.GroupName(g.Group), cmp.Or(g.Node, "none"), backupTime(g.RestorePointMS), backupTime(g.SnapshotMS), historyState(g.HistoryComplete))
	}
	failing := map[string][]uint32{}
	for _, g := range r.Groups {
		if g.Error != "" {
			failing[g.Error] = append(failing[g.Error], g.Group)
		}
	}
	for _, cause := range slices.Sorted(maps.Keys(failing)) {
		fmt.Fprintf(table, "Error in %s: %s\n", admin.GroupNames(failing[cause]), cause)
	}
	printDependsOn(table, r.DependsOn)
	return table.Flush()
}

func backupTime(ms int64) string {
	if ms == 0 {
		return "none"
	}
	return time.UnixMilli(ms).UTC().Format(time.RFC3339)
}

func historyState(complete bool) string {
	if complete {
		return "complete"
	}
	return "incomplete"
}
