package cli

import (
	"context"
	"fmt"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// roundGroup is `edgereel round`.
type roundGroup struct {
	List    roundList    `cmd:"" help:"List the rounds that stand open, the oldest first."`
	Verify  roundVerify  `cmd:"" help:"Check for its player that a round was fair: seeds in order, outcomes as the module gives them."`
	Freeze  roundFreeze  `cmd:"" help:"Hold a round that its player cannot go on with, until two persons end it."`
	Resolve roundResolve `cmd:"" help:"End a round that is frozen, or that its player left."`
}

// roundResolve is `edgereel round resolve`.
type roundResolve struct {
	reachFlags
	Round  string `arg:"" help:"The round, as wallet show prints it." placeholder:"WALLET-NUMBER"`
	As     string `help:"How it ends: play-on has the game's declared strategy finish it and pays what it wins; refund gives the stake back and voids the wins, pay-win-so-far pays what it has won." enum:"play-on,refund,pay-win-so-far" required:"" placeholder:"play-on|refund|pay-win-so-far"`
	Person string `help:"Who asks for it." required:"" placeholder:"NAME"`
	Reason string `help:"Why, for the ledger." required:"" placeholder:"TEXT"`
}

// resolveReport is --json of round resolve.
type resolveReport struct {
	Schema       int    `json:"schema"`
	Round        string `json:"round"`
	As           string `json:"as"`
	Person       string `json:"person"`
	Resolved     bool   `json:"resolved"`      // whether the round has ended; false while a second person has to agree
	BalanceMinor int64  `json:"balance_minor"` // afterwards
	Shard        uint32 `json:"shard"`
	ShardSeq     uint64 `json:"shard_seq"` // where the approval stands in the ledger
}

// Help is shown by --help.
func (*roundResolve) Help() string {
	return `A round is abandoned when its session is 30 days old or its player is blocked. One
person can have it played on: nobody chooses, the game's declared strategy does, and
the player gets what he would have got with its choices.

A round is frozen when its module failed in the middle of it: its stake and wins are
held, and nothing can be played on it (see round freeze too). It ends by refund or pay-win-so-far, once two
persons asked for the same; until then the first may change their mind. So can an
abandoned round; the first person who asks freezes it.

Repeating a command is harmless. A long round may need it: it goes on where it stands.

Exit codes: 0 the approval is in the ledger (the answer tells whether the round
has ended), 1 refused or nobody could be asked, 2 usage.

Examples:
  edgereel round list
  edgereel round resolve 0cb30b8a8b7d663d33639ba1b41011ae-40 --as play-on --person ann --reason "left in May"
  edgereel round resolve 0cb30b8a8b7d663d33639ba1b41011ae-41 --as refund --person ann --reason "ticket 7"
  edgereel round resolve 0cb30b8a8b7d663d33639ba1b41011ae-41 --as refund --person ben --reason "ticket 7"`
}

// Run approves.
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
	state := "waits for a second person who asks for the same"
	if report.Resolved {
		state = fmt.Sprintf("has ended, the balance is %d (minor units)", report.BalanceMinor)
	}
	_, err = fmt.Fprintf(std.out, "%s asked for %s: round %s %s (shard %d, sequence %d)\n",
		report.Person, report.As, report.Round, state, report.Shard, report.ShardSeq)
	return err
}

func (r *roundResolve) request() (*edgereelv1.ResolveRoundRequest, error) {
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

// walletOfRound reads what a person says of a round.
func walletOfRound(round, person, reason string) (string, error) {
	wallet, number, ok := strings.Cut(round, "-")
	if !ok || wallet == "" || number == "" {
		return "", usage("a round is named WALLET-NUMBER, as `edgereel wallet show` prints it, not %q", round)
	}
	if strings.TrimSpace(person) == "" || strings.TrimSpace(reason) == "" {
		return "", usage("--person and --reason must not be empty")
	}
	return wallet, nil
}
