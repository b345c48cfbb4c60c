package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/doctor"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

// doctorCommand is `edgereel doctor`.
type doctorCommand struct{ reachFlags }

// doctorReport is the --json output of doctor.
type doctorReport struct {
	Schema   int               `json:"schema"`
	OK       bool              `json:"ok"`       // true if no check failed; there may be warnings
	Findings []finding.Finding `json:"findings"` // the most likely cause first; empty if nothing is wrong
	// Notes has the ages of the backup and its drill, or advice if they are not set up, and
	// the releases whose hidden draws were exposed. It never affects ok.
	Notes []finding.Finding `json:"notes"`
	// Links has the round trip, packet loss and sending rate of each node's links to the voters.
	Links []finding.Finding `json:"links"`
	// Health is the same as in cluster status.
	Health admin.Health `json:"health"`
}

func (*doctorCommand) Help() string {
	return `Checks every member of the cluster, including nodes that the cluster file lacks. It
reads their status and metrics, and finds out why a node does not respond. It lists
each problem with a suggested fix, the most likely cause first. A check that could
not run is a warning. The command requires the auditor role, changes nothing and
takes a few seconds.

It ends with the voters and regions that are safe to lose, each link's round trip and
packet loss, and the ages of the backup and of the last passed restore drill. A cluster
without a backup gets advice, which does not change the exit code.

Exit codes: 0 no check failed, 1 the checks could not run, 2 usage, 10 a check
failed.

Examples:
  edgereel doctor
  edgereel doctor --json | jq -r '.findings[0] | .says, .do'`
}

// Run diagnoses the cluster.
func (d *doctorCommand) Run(ctx context.Context, std *streams) error {
	cluster, err := d.connect(ctx, admin.Options{Scope: admin.AllNodes, Progress: std.err})
	if err != nil {
		return err
	}
	defer cluster.Close()
	nodes := doctor.Look(ctx, cluster)
	report := doctorReport{Schema: 1, Findings: notNil(doctor.Diagnose(nodes, cluster.Revoked))}
	report.Notes = notNil(doctor.Notes(nodes))
	report.Links = notNil(doctor.LinkNotes(nodes))
	report.Health = doctor.View(nodes).Health()
	report.OK = finding.OK(report.Findings)
	switch {
	case d.JSON:
		err = printJSON(std.out, report)
	case len(report.Findings) == 0:
		_, err = fmt.Fprintf(std.out, "Nothing is wrong with the %d nodes of %s.\n", len(nodes), nodes[0].Status.GetCluster())
	default:
		err = finding.Print(std.out, report.Findings)
	}
	if err == nil && !d.JSON {
		_, err = fmt.Fprintf(std.out, "\n%s\n", report.Health.CanLose())
	}
	if notes := slices.Concat(report.Links, report.Notes); err == nil && !d.JSON && len(notes) > 0 {
		fmt.Fprintln(std.out)
		err = finding.Print(std.out, notes)
	}
	if err == nil && !report.OK {
		return errVerdict
	}
	return err
}
