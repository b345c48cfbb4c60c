package cli

import (
	"context"
	"fmt"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// roundReveal is `edgereel round reveal`.
type roundReveal struct {
	reachFlags
	Reason       string `help:"How you know that the earlier clusters have stopped. This is recorded in the ledger." required:"" placeholder:"TEXT"`
	PromotedCopy bool   `help:"Confirm that this test copy has replaced its original. Run backup declare first."`
	Yes          bool   `help:"Confirm that the earlier clusters will never serve players again."`
}

// revealReport is the --json output of round reveal.
type revealReport struct {
	Schema int      `json:"schema"`
	Shards []uint32 `json:"shards"` // the shards that have been restored or recovered
}

func (*roundReveal) Help() string {
	return `A restore or recovery ends all open sessions, and their seeds stay sealed because the
old cluster could still use them. This command lets auditors read those seeds, so that
round verify works for their rounds. A restore with --as takeover does that by itself.

Run it only if every cluster from which this one descends has stopped for good. Whoever
knows a seed can predict the rounds of its session there. The command requires the admin
role, is safe to retry, and cannot be undone.

Exit codes: 0 revealed, 1 rejected or some shards remain (run it again), 2 usage.

Examples:
  edgereel round reveal --reason "the old hosts are wiped, ticket 31" --yes`
}

// Run reveals the seeds of all earlier epochs.
func (r *roundReveal) Run(ctx context.Context, std *streams) error {
	if strings.TrimSpace(r.Reason) == "" {
		return usage("--reason must not be empty")
	}
	if !r.Yes {
		return usage("the seeds predict rounds in the cluster from which this one was made: pass --yes if that cluster will never serve players again")
	}
	file, conn, err := r.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(conn)
	res, err := conn.Operator(file.OperatorToken).RevealSeeds(ctx, &edgereelv1.RevealSeedsRequest{Reason: r.Reason, PromotedCopy: r.PromotedCopy})
	if err != nil {
		return err
	}
	report := revealReport{Schema: 1, Shards: []uint32{}}
	for _, p := range res.GetPositions() {
		report.Shards = append(report.Shards, p.GetShard())
	}
	if r.JSON {
		return printJSON(std.out, report)
	}
	text := "Auditors can read the seeds of earlier clusters, unless this one is declared a copy or has been replaced."
	if len(report.Shards) == 0 {
		text = "This cluster has never been restored or recovered, so there is nothing to reveal."
	}
	_, err = fmt.Fprintln(std.out, text)
	return err
}
