package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/registry"
)

// clusterAuditLog is `edgereel cluster audit-log`.
type clusterAuditLog struct {
	reachFlags
	Actor    string `help:"List only the events of this token holder." placeholder:"HOLDER"`
	Action   string `help:"List only actions that contain this text." placeholder:"TEXT"`
	Operator string `help:"List only the changes to this operator's profile and access policy." placeholder:"ID"`
	rangeFlags
	After uint64 `help:"Start after the event with this number." placeholder:"NUMBER"`
	Limit uint32 `help:"List at most N events (default: all)." placeholder:"N"`
}

// auditLogReport is the --json output of cluster audit-log.
type auditLogReport struct {
	Schema    int                `json:"schema"`
	Events    []auditEventReport `json:"events"`     // the oldest first
	NextAfter uint64             `json:"next_after"` // the value of --after for the next page; 0 if no events are left
}

type auditEventReport struct {
	Number         uint64 `json:"number"` // the position in the log
	AtMS           int64  `json:"at_ms"`
	Actor          string `json:"actor"`           // the holder of the token; empty for an automatic release step, or if it was not recorded
	Person         string `json:"person"`          // the name in the request
	PersonVerified bool   `json:"person_verified"` // true if that name is the token's subject
	Action         string `json:"action"`
	About          string `json:"about"`
	Reason         string `json:"reason"`
	Operator       string `json:"operator"` // the operator that the event concerns, if any
	Outcome        string `json:"outcome"`  // requested, applied, or an error's effect and code
	Node           string `json:"node"`     // the voter that ran the call; empty for changes to trust and releases
}

func (*clusterAuditLog) Help() string {
	return `Lists who changed keys, tokens, members, upgrades, profiles and releases, oldest
first. The cluster never removes an event. Requires the auditor or admin role.

Payments, blocks and round resolutions are in the ledger instead: see edgereel wallet
statement.

The table leaves out the nodes' digests unless --action or --actor selects them.

Exit codes: 0 listed, 1 rejected or cluster unreachable, 2 usage.

Examples:
  edgereel cluster audit-log --day yesterday
  edgereel cluster audit-log --from 2026-11-01 --to 2026-12-01
  edgereel cluster audit-log --actor acme/carla --action operator
  edgereel cluster audit-log --after 1200 --limit 100 --json`
}

// Run lists the events.
func (c *clusterAuditLog) Run(ctx context.Context, std *streams) error {
	period, err := c.parse(time.Now())
	if err != nil {
		return err
	}
	period.print(std.err)
	req := &edgereelv1.ReadAuditLogRequest{AfterSeq: c.After, Actor: c.Actor, Action: c.Action, Operator: c.Operator, FromMs: period.fromMS, ToMs: period.toMS}
	h, err := c.connect(ctx, admin.Options{Progress: std.err})
	if err != nil {
		return err
	}
	defer h.Close()
	report, err := c.collect(ctx, h, req)
	switch {
	case err != nil:
		return err
	case c.JSON:
		return printJSON(std.out, report)
	}
	if c.omitsDigests() {
		fmt.Fprintln(std.err, "Records of node digests are left out. List them with --action digests.")
	}
	return report.print(std.out)
}

func (c *clusterAuditLog) collect(ctx context.Context, h *admin.Client, req *edgereelv1.ReadAuditLogRequest) (*auditLogReport, error) {
	report := &auditLogReport{Schema: 1, Events: []auditEventReport{}}
	for {
		if req.Limit = 500; c.Limit > 0 && !c.omitsDigests() {
			req.Limit = min(req.GetLimit(), c.Limit-uint32(len(report.Events)))
		}
		within, cancel := withDefaultTimeout(ctx, readTime)
		page, err := admin.Ask(within, h, (*client.NodeCaller).ReadAuditLog, req)
		cancel()
		if err != nil {
			return nil, err
		}
		for _, e := range page.GetEvents() {
			if c.omitsDigests() && e.GetAction() == registry.ActionNodeDigests {
				continue
			}
			if c.isFull(report) {
				report.NextAfter = e.GetSeq() - 1
				return report, nil
			}
			report.Events = append(report.Events, auditEventReport{
				e.GetSeq(), e.GetAtMs(), e.GetActor(), e.GetPerson(), e.GetPersonVerified(), e.GetAction(), e.GetAbout(), e.GetReason(), e.GetOperator(), e.GetOutcome(), e.GetNode(),
			})
		}
		req.AfterSeq, report.NextAfter = page.GetNextAfterSeq(), page.GetNextAfterSeq()
		if report.NextAfter == 0 || c.isFull(report) {
			return report, nil
		}
	}
}

func (c *clusterAuditLog) isFull(r *auditLogReport) bool {
	return c.Limit > 0 && uint32(len(r.Events)) == c.Limit
}

// omitsDigests keeps routine records from burying what people did.
func (c *clusterAuditLog) omitsDigests() bool { return !c.JSON && c.Action == "" && c.Actor == "" }

func (r *auditLogReport) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NUMBER\tTIME\tACTOR\tPERSON\tOUTCOME\tEVENT")
	for _, e := range r.Events {
		event := strings.Join(strings.Fields(e.Action+" "+e.Operator+" "+e.About), " ")
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%s\t%s\n", e.Number, timeOf(e.AtMS), cmp.Or(printable(e.Actor), "-"),
			cmp.Or(markedPerson(e.Person, e.PersonVerified), "-"), e.Outcome, withNote(event, printable(e.Reason)))
	}
	if r.NextAfter != 0 {
		fmt.Fprintf(table, "More events follow: continue with --after %d.\n", r.NextAfter)
	}
	return table.Flush()
}
