package cli

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/doctor"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/finding"
)

// doctorCommand is `edgereel doctor`.
type doctorCommand struct{ reachFlags }

// doctorReport is --json of doctor.
type doctorReport struct {
	Schema   int               `json:"schema"`
	OK       bool              `json:"ok"`       // nothing failed; there may be warnings
	Findings []finding.Finding `json:"findings"` // the most likely cause first, empty where nothing is wrong
}

// Help is shown by --help.
func (*doctorCommand) Help() string {
	return `Asks every node how it is, looks why one does not answer, and reads the nodes' metrics
where it reaches them. It names what is wrong, the most likely cause first, and what to do.
It changes nothing and takes some seconds.

Exit codes: 0 nothing failed, 1 it could not look, 2 usage, 10 something failed.

Examples:
  edgereel doctor
  edgereel doctor --json | jq -r '.findings[0] | .says, .do'`
}

// Run looks at the cluster.
func (d *doctorCommand) Run(ctx context.Context, std *streams) error {
	file, cfg, err := d.load()
	if err != nil {
		return err
	}
	if err := needOperator(file); err != nil {
		return err
	}
	c, err := newClient(ctx, cfg)
	if err != nil {
		return err
	}
	defer closeClient(c)
	nodes := doctor.Look(ctx, file, c, cfg.CA)
	report := doctorReport{Schema: 1, Findings: notNil(doctor.Diagnose(nodes))}
	report.OK = finding.OK(report.Findings)
	switch {
	case d.JSON:
		err = printJSON(std.out, report)
	case len(report.Findings) == 0:
		_, err = fmt.Fprintf(std.out, "Nothing is wrong with the %d nodes of %s.\n", len(nodes), file.Path)
	default:
		err = finding.Print(std.out, report.Findings)
	}
	if err == nil && !report.OK {
		return errVerdict
	}
	return err
}
