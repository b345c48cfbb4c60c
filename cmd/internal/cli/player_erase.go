package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// playerErase is `edgereel player erase`.
type playerErase struct {
	reachFlags
	Player string `arg:"" help:"Player id, as passed to OpenWallet."`
	approverFlags
	AllowUnknownPlayer bool `help:"Accept a player who has no wallet, or who was erased before."`
}

func (*playerErase) Help() string {
	return `Closes all the player's wallets permanently, and removes the link between them and the
player id. It cannot be undone, and a restore applies it again. Blocks and
self-exclusions stay in force, without their reasons. The output says what remains,
and until when.

It needs a second approver. It is refused while a wallet has a balance, a debt, an open
round, free rounds or an item in its outbox, or is under a legal hold. Running it again
is safe.

Exit codes: 0 erased, 10 the player has no wallet (the id is wrong, or was erased before),
1 rejected or incomplete (run it again), 2 usage.

Examples:
  edgereel player erase anna --approver ben
  edgereel wallet approve anna --erasure
  edgereel player erase anna --approval "$approval" --json`
}

// eraseReport is the --json output of player erase.
type eraseReport struct {
	Schema  int                 `json:"schema"`
	Player  string              `json:"player"`
	Wallets []string            `json:"wallets"` // the closed wallets; empty if the player was erased before or never had one
	Blocks  []blockRecordReport `json:"blocks"`  // the blocks that stay in force
	Remains []remainderReport   `json:"remains"`
}

type remainderReport struct {
	Kind        string `json:"kind"` // ledger, free_text, blocks, snapshots, backup or copies
	Description string `json:"description"`
	UntilMS     int64  `json:"until_ms"` // 0 if the cluster knows no date
}

// Run erases the player.
func (p *playerErase) Run(ctx context.Context, std *streams) error {
	file, c, err := p.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	res, err := c.Operator(file.OperatorToken).ErasePlayer(ctx, &edgereelv1.ErasePlayerRequest{Player: p.Player, Approver: p.Approver, Approval: p.Approval})
	if err != nil {
		return err
	}
	report := &eraseReport{Schema: 1, Player: p.Player, Wallets: append([]string{}, res.GetWallets()...), Blocks: newBlockRecordReports(res.GetBlocks())}
	for _, r := range res.GetRemains() {
		report.Remains = append(report.Remains, remainderReport{r.GetKind(), r.GetDescription(), r.GetUntilMs()})
	}
	if p.JSON {
		err = printJSON(std.out, report)
	} else {
		err = report.print(std.out)
	}
	if err == nil && !p.AllowUnknownPlayer && len(report.Wallets) == 0 {
		return reachedNobody(ctx, std.err, file, c, p.Player, "Either the player was erased before, or nobody has been erased.")
	}
	return err
}

func (r *eraseReport) print(out io.Writer) error {
	if len(r.Wallets) == 0 {
		fmt.Fprintf(out, "No wallet is linked to %s.\n", printable(r.Player))
	} else {
		fmt.Fprintf(out, "Erased %s, and closed %s.\n", printable(r.Player), strings.Join(r.Wallets, ", "))
	}
	fmt.Fprintln(out, "\nWhat remains:")
	for _, left := range r.Remains {
		until := "no fixed end"
		if left.UntilMS != 0 {
			until = "until about " + clockTime(left.UntilMS) + " UTC"
		}
		fmt.Fprintf(out, "  - %s (%s): %s\n", strings.ReplaceAll(left.Kind, "_", " "), until, left.Description)
	}
	if len(r.Blocks) == 0 {
		return nil
	}
	fmt.Fprintln(out, "\nThese blocks stay in force:")
	return printBlocks(out, r.Blocks, 1)
}
