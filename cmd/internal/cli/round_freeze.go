package cli

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// roundFreeze is `edgereel round freeze`.
type roundFreeze struct {
	reachFlags
	Round  string `arg:"" help:"The round, as round list prints it." placeholder:"WALLET-NUMBER"`
	Person string `help:"Name of the person who reports the round as stuck. Required unless your token is personal." placeholder:"NAME"`
	Reason string `help:"Why the round is stuck. This is recorded in the ledger." required:"" placeholder:"TEXT"`
}

// freezeReport is the --json output of round freeze.
type freezeReport struct {
	Schema    int    `json:"schema"`
	Round     string `json:"round"`
	Person    string `json:"person"`
	HeldMinor int64  `json:"held_minor"` // the round's cost and wins, held until two approvers resolve it
	Shard     uint32 `json:"shard"`
	ShardSeq  uint64 `json:"shard_seq"` // the position of the freeze in the ledger
}

func (*roundFreeze) Help() string {
	return `Use this if a player cannot continue a round although its module did not fail. The
player can no longer play it. Settle it with round resolve: as play-on, or as
refund or pay-win-so-far, whichever pays the player more. To protect active players,
a round that was played within the last day cannot be frozen. The command is safe to
retry.

Exit codes: 0 frozen, 1 rejected or cluster unreachable, 2 usage.

Examples:
  edgereel round freeze 0cb30b8a8b7d663d33639ba1b41011ae-41 --person ann --reason "ticket 9: the app shows an empty screen"`
}

// Run freezes the round.
func (r *roundFreeze) Run(ctx context.Context, std *streams) error {
	r.Person = r.orSubject(r.Person)
	wallet, err := walletOfRound(r.Round, r.Person, r.Reason)
	if err != nil {
		return err
	}
	file, c, err := r.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	res, err := c.Operator(file.OperatorToken).FreezeRound(ctx, &edgereelv1.FreezeRoundRequest{Wallet: wallet, Round: r.Round, Person: r.Person, Reason: r.Reason})
	if err != nil {
		return err
	}
	report := r.report(res)
	if r.JSON {
		return printJSON(std.out, report)
	}
	_, err = fmt.Fprintf(std.out, "round %s is frozen and holds %s until two approvers resolve it (shard %d, sequence %d)\n",
		report.Round, amountsOfWallet(ctx, c.Operator(file.OperatorToken), wallet)(report.HeldMinor), report.Shard, report.ShardSeq)
	return err
}

func (r *roundFreeze) report(res *edgereelv1.FreezeRoundResponse) *freezeReport {
	return &freezeReport{
		Schema: 1, Round: r.Round, Person: r.Person, HeldMinor: res.GetHeldMinor(), Shard: res.GetPosition().GetShard(), ShardSeq: res.GetPosition().GetShardSeq(),
	}
}
