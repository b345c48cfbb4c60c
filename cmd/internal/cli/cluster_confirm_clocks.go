package cli

import (
	"context"
	"fmt"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// clusterConfirmClocks is `edgereel cluster confirm-clocks`.
type clusterConfirmClocks struct {
	reachFlags
	Reason string `help:"Why the clocks jumped. This is recorded in the ledger." required:"" placeholder:"TEXT"`
}

// clocksReport is the --json output of cluster confirm-clocks.
type clocksReport struct {
	Schema int           `json:"schema"`
	Shards []clockReport `json:"shards"`
}

type clockReport struct {
	Shard  uint32 `json:"shard"`
	TimeMS int64  `json:"time_ms"`
}

func (*clusterConfirmClocks) Help() string {
	return `If the nodes' clocks jump by more than an hour, the ledger may ignore the jump and
keep its own time. The nodes then log that "the voters' clocks jumped". Once the
clocks are correct, run this command to make every shard adopt their time. It
requires the admin role and is safe to retry.

Smaller corrections need no command. A shard that is at most an hour ahead is never
set back: its time runs 10% slower until the clocks have caught up.

Exit codes: 0 all shards updated, 1 rejected or some shards remain (run it again).

Examples:
  edgereel cluster confirm-clocks --reason "time server was a day behind, ticket 31"`
}

// Run makes every shard set its ledger time from the nodes' clocks.
func (c *clusterConfirmClocks) Run(ctx context.Context, std *streams) error {
	if strings.TrimSpace(c.Reason) == "" {
		return usage("--reason must not be empty")
	}
	file, conn, err := c.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(conn)
	res, err := conn.Operator(file.OperatorToken).ConfirmClocks(ctx, &edgereelv1.ConfirmClocksRequest{Reason: c.Reason})
	if err != nil {
		return err
	}
	report := newClocksReport(res)
	if c.JSON {
		return printJSON(std.out, report)
	}
	for _, s := range report.Shards {
		fmt.Fprintf(std.out, "shard %d is at %s (UTC)\n", s.Shard, clockTime(s.TimeMS))
	}
	return nil
}

func newClocksReport(res *edgereelv1.ConfirmClocksResponse) *clocksReport {
	report := &clocksReport{Schema: 1, Shards: []clockReport{}}
	for _, p := range res.GetPositions() {
		report.Shards = append(report.Shards, clockReport{Shard: p.GetShard(), TimeMS: p.GetShardTimeMs()})
	}
	return report
}
