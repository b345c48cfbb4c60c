package cli

import (
	"context"
	"fmt"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// roundGroup is `edgereel round`.
type roundGroup struct {
	List    roundList    `cmd:"" help:"List a brand's open rounds, oldest first."`
	Verify  roundVerify  `cmd:"" help:"Verify that a round's seeds and outcomes were fair."`
	Freeze  roundFreeze  `cmd:"" help:"Freeze a stuck round, so that it can be resolved."`
	Resolve roundResolve `cmd:"" help:"Settle a frozen or abandoned round."`
	Reveal  roundReveal  `cmd:"" rare:"" help:"Reveal the seeds of sessions that a restore ended."`
	Draws   roundDraws   `cmd:"" rare:"" help:"Stream random draws for statistical tests."`
}

func (*roundGroup) Help() string {
	return `To look up what a player has played, use edgereel report rounds.`
}

// roundResolve is `edgereel round resolve`.
type roundResolve struct {
	reachFlags
	Round  string `arg:"" help:"The round, as wallet show prints it." placeholder:"WALLET-NUMBER"`
	As     string `help:"How to settle the round. play-on finishes it with the game's declared strategy and pays the win. refund returns the stake and voids the wins. pay-win-so-far pays the wins so far." enum:"play-on,refund,pay-win-so-far" required:"" placeholder:"play-on|refund|pay-win-so-far"`
	Person string `help:"Name of the approver. Required unless your token is personal." placeholder:"NAME"`
	Reason string `help:"Reason to record in the ledger." required:"" placeholder:"TEXT"`
}

// resolveReport is the --json output of round resolve.
type resolveReport struct {
	Schema       int    `json:"schema"`
	Round        string `json:"round"`
	As           string `json:"as"`
	Person       string `json:"person"`
	Resolved     bool   `json:"resolved"`      // whether the round is settled; false while it waits for a second approver
	BalanceMinor int64  `json:"balance_minor"` // the balance after this approval
	Shard        uint32 `json:"shard"`
	ShardSeq     uint64 `json:"shard_seq"` // the approval's position in the ledger
}

func (*roundResolve) Help() string {
	return `A round is abandoned if its session is 30 days old, its player is blocked, or the
operator's term has passed, in which case the cluster plays it out by itself. One
approver can settle it with play-on: the game's declared strategy makes the
remaining choices, and the player receives the resulting win.

A round is frozen if its module failed during the round, or after round freeze. Its
stake and wins are held and it cannot be played. It is settled once two approvers
request the same resolution, either refund or pay-win-so-far. Until then, the first
approver may change their request. An abandoned round can also be settled this way;
a further step voids the first request, and renewing it needs a new --reason. A round
whose module did not fail must get the resolution that pays more. With approvals:
by-token, each approver runs the command with their personal token.

The command is safe to retry. A long round may need several runs, and each continues
where the last one stopped.

Exit codes: 0 the approval is committed (the output shows whether the round is
settled), 1 rejected or cluster unreachable, 2 usage.

Examples:
  edgereel round list
  edgereel round resolve 0cb30b8a8b7d663d33639ba1b41011ae-40 --as play-on --person ann --reason "left in May"
  edgereel round resolve 0cb30b8a8b7d663d33639ba1b41011ae-41 --as refund --person ann --reason "ticket 7"
  edgereel round resolve 0cb30b8a8b7d663d33639ba1b41011ae-41 --as refund --person ben --reason "ticket 7"`
}

// Run records one person's approval to settle the round.
func (r *roundResolve) Run(ctx context.Context, std *streams) error {
	req, err := r.request()
	if err != nil {
		return err
	}
	file, c, err := r.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	res, err := c.Operator(file.OperatorToken).ResolveRound(ctx, req)
	if err != nil {
		return err
	}
	report := r.report(res)
	if r.JSON {
		return printJSON(std.out, report)
	}
	state := "waits for a second approver to request the same resolution"
	if report.Resolved {
		state = "is settled, and the balance is " + amountsOfWallet(ctx, c.Operator(file.OperatorToken), req.GetWallet())(report.BalanceMinor)
	}
	_, err = fmt.Fprintf(std.out, "%s asked for %s: round %s %s (shard %d, sequence %d)\n",
		report.Person, report.As, report.Round, state, report.Shard, report.ShardSeq)
	return err
}

func (r *roundResolve) request() (*edgereelv1.ResolveRoundRequest, error) {
	r.Person = r.orSubject(r.Person)
	wallet, err := walletOfRound(r.Round, r.Person, r.Reason)
	if err != nil {
		return nil, err
	}
	how := map[string]edgereelv1.Resolution{
		"play-on": edgereelv1.Resolution_RESOLUTION_PLAY_ON, "refund": edgereelv1.Resolution_RESOLUTION_REFUND,
		"pay-win-so-far": edgereelv1.Resolution_RESOLUTION_PAY_WIN_SO_FAR,
	}[r.As]
	return &edgereelv1.ResolveRoundRequest{Wallet: wallet, Round: r.Round, Approver: r.Person, Resolution: how, Reason: r.Reason}, nil
}

func (r *roundResolve) report(res *edgereelv1.ResolveRoundResponse) *resolveReport {
	return &resolveReport{
		Schema: 1, Round: r.Round, As: r.As, Person: r.Person, Resolved: res.GetResolved(), BalanceMinor: res.GetBalanceMinor(),
		Shard: res.GetPosition().GetShard(), ShardSeq: res.GetPosition().GetShardSeq(),
	}
}

// walletOfRound validates the arguments of round freeze and round resolve, and returns
// the wallet part of the round id.
func walletOfRound(round, person, reason string) (string, error) {
	wallet, number, ok := strings.Cut(round, "-")
	if !ok || wallet == "" || number == "" {
		return "", usage("a round id has the form WALLET-NUMBER, as `edgereel wallet show` prints it; got %q", round)
	}
	if strings.TrimSpace(person) == "" || strings.TrimSpace(reason) == "" {
		return "", usage("--person and --reason must not be empty")
	}
	return wallet, nil
}
