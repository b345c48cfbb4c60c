package cli

import (
	"context"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

type playerBlocks struct {
	reachFlags
	Player string `arg:"" help:"Player id, as passed to OpenWallet."`
}

func (*playerBlocks) Help() string {
	return `Exit codes: 0 listed, 1 failed, 2 usage.

Examples:
  edgereel player blocks anna --json`
}

// blocksReport is the --json output of player blocks.
type blocksReport struct {
	Schema  int                 `json:"schema"`
	Player  string              `json:"player"`
	Wallets []string            `json:"wallets"`
	Blocks  []blockRecordReport `json:"blocks"` // the blocks in force
}

type blockRecordReport struct {
	ID            string       `json:"id"`
	SelfExclusion bool         `json:"self_exclusion"`
	UntilMS       int64        `json:"until_ms"` // 0 if the block has no term
	Blocked       *blockReport `json:"blocked"`
}

// Run lists the player's blocks.
func (p *playerBlocks) Run(ctx context.Context, std *streams) error {
	file, c, err := p.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	res, err := c.Operator(file.OperatorToken).ListBlocks(ctx, p.Player)
	if err != nil {
		return err
	}
	report := &blocksReport{Schema: 1, Player: p.Player, Wallets: append([]string{}, res.GetWallets()...), Blocks: newBlockRecordReports(res.GetBlocks())}
	if p.JSON {
		return printJSON(std.out, report)
	}
	return printBlocks(std.out, report.Blocks, len(report.Wallets))
}

func newBlockRecordReports(blocks []*edgereelv1.BlockRecord) []blockRecordReport {
	list := []blockRecordReport{}
	for _, b := range blocks {
		list = append(list, blockRecordReport{b.GetBlockId(), b.GetSelfExclusion(), b.GetUntilMs(), &blockReport{
			Play: true, Deposits: b.GetDeposits(), Withdrawals: b.GetWithdrawals(), Reason: b.GetReason(), Person: b.GetPerson(), TimeMS: b.GetTimeMs(),
		}})
	}
	return list
}

func printBlocks(out io.Writer, blocks []blockRecordReport, wallets int) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if wallets == 0 {
		fmt.Fprintln(table, "The player has no wallet. If you expected one, check the player id.")
	}
	if len(blocks) == 0 {
		fmt.Fprintln(table, "No block is in force.")
		return table.Flush()
	}
	fmt.Fprintln(table, "BLOCK\tBLOCKED FROM\tUNTIL (UTC)\tBY\tREASON")
	for _, b := range blocks {
		from, until := b.Blocked.from(), "no end"
		if b.SelfExclusion {
			from += " (self-exclusion)"
		}
		if b.UntilMS != 0 {
			until = clockTime(b.UntilMS)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", printable(b.ID), from, until, printable(b.Blocked.Person), printable(b.Blocked.Reason))
	}
	return table.Flush()
}

// parseTermMS parses --until. A self-exclusion cannot be undone, so it has no default.
func parseTermMS(text string, selfExclusion bool) (int64, error) {
	if text == "" && selfExclusion {
		return 0, usage("a self-exclusion needs --until, with a date or the word forever")
	}
	if text == "" || text == "forever" {
		return 0, nil
	}
	ms, err := parseTimeMS("--until", text, time.Now())
	if err != nil {
		return 0, err
	}
	if ms <= time.Now().UnixMilli() {
		return 0, usage("--until must be in the future")
	}
	return ms, nil
}
