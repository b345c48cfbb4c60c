package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// freeRoundsGroup is `edgereel wallet free-rounds`.
type freeRoundsGroup struct {
	Grant  freeRoundsGrant  `cmd:"" help:"Grant free rounds to a wallet or a list of players."`
	List   freeRoundsList   `cmd:"" help:"List a wallet's grants."`
	Cancel freeRoundsCancel `cmd:"" help:"Cancel a grant's unused rounds."`
}

type freeRoundsGrant struct {
	campaignFlags
	Game    []string `help:"Game in which the rounds can be played. Repeat it for several." required:"" placeholder:"ID"`
	Rounds  uint32   `help:"Number of rounds." required:"" placeholder:"N"`
	Stake   int64    `help:"Stake of each round, in minor units." required:"" placeholder:"MINOR"`
	Expires string   `help:"When the unused rounds expire: 2027-03-01 (00:00 UTC) or 2027-03-01T08:30:00Z." required:"" placeholder:"TIME"`
	MaxWin  int64    `help:"The most that all the rounds together pay, in minor units (default: no limit)." placeholder:"MINOR"`
}

const campaignExits = `

Exit codes: 0 committed for everybody, 10 not committed for some of --players (the
output says why), 1 rejected, outcome unknown or cluster unreachable, 2 usage.

Examples:
`

func (*freeRoundsGrant) Help() string {
	return `Grants rounds whose stakes your promotion account pays. Running the same command again
is safe: it grants only to those who were left out. See docs/casino/promotions.md.` + campaignExits +
		`  edgereel wallet free-rounds grant 00f3a1… --id welcome --game harbor-lines --rounds 10 --stake 20 --expires 2027-03-01 --reason "first deposit"
  edgereel wallet free-rounds grant --players players.txt --id spring --game comet-spins --rounds 5 --stake 10 --max-win 5000 --expires 2027-04-01 --reason "spring offer"`
}

// Run sends the grants.
func (f *freeRoundsGrant) Run(ctx context.Context, std *streams) error {
	expiresAtMS, err := parseTimeMS("--expires", f.Expires, time.Now())
	if err == nil {
		err = refuseRelativeTime("--expires", f.Expires, time.Now())
	}
	if err != nil {
		return err
	}
	return f.run(ctx, std, progressWords{"granting", "granted", "players"}, f, func(o *client.Operator, to recipientReport) (recipientReport, error) {
		res, err := o.GrantFreeRounds(ctx, &edgereelv1.GrantFreeRoundsRequest{
			Wallet: to.Wallet, Player: to.Player, Currency: f.Currency, GrantId: f.ID, Reason: f.Reason,
			Games: f.Game, Rounds: f.Rounds, StakeMinor: f.Stake, ExpiresAtMs: expiresAtMS, MaxWinMinor: f.MaxWin,
		})
		return recipientReport{
			Player: to.Player, Wallet: res.GetWallet(), Rounds: f.Rounds,
			Repeat: res.GetRepeat(), retried: hasRetried(o, res),
		}, err
	})
}

func (f *freeRoundsGrant) printTerms(out io.Writer, money func(minor int64) string) {
	wins := "there is no maximum win"
	if f.MaxWin != 0 {
		wins = "a player can win at most " + money(f.MaxWin)
	}
	fmt.Fprintf(out, "The stake of each round is %s, and %s.\n", money(f.Stake), wins)
}

type freeRoundsCancel struct{ campaignFlags }

func (*freeRoundsCancel) Help() string {
	return `Cancels the rounds of a grant that have not started. Players keep their wins and can
finish an open round. Running the same command again is safe.` + campaignExits +
		`  edgereel wallet free-rounds cancel 00f3a1… --id welcome --reason "duplicate account"
  edgereel wallet free-rounds cancel --players players.txt --id spring --reason "wrong list"`
}

// Run sends the cancellations.
func (f *freeRoundsCancel) Run(ctx context.Context, std *streams) error {
	return f.run(ctx, std, progressWords{"cancelling", "cancelled", "players"}, nil, func(o *client.Operator, to recipientReport) (recipientReport, error) {
		res, err := o.CancelFreeRounds(ctx, &edgereelv1.CancelFreeRoundsRequest{
			Wallet: to.Wallet, Player: to.Player, Currency: f.Currency, GrantId: f.ID, Reason: f.Reason,
		})
		return recipientReport{
			Player: to.Player, Wallet: res.GetWallet(), Rounds: res.GetRoundsCancelled(),
			Repeat: res.GetRepeat(), retried: hasRetried(o, res),
		}, err
	})
}

type freeRoundsList struct {
	reachFlags
	Wallet string `arg:"" help:"Id of the wallet, or of its player."`
}

func (*freeRoundsList) Help() string {
	return `Lists a wallet's active grants and the latest ones that have ended. Older ones are in
the wallet's statement.

Exit codes: 0 listed, 1 shard unreachable, 2 usage.

Examples:
  edgereel wallet free-rounds list 00f3a1…
  edgereel wallet free-rounds list 00f3a1… --json | jq '.grants[].rounds_left'`
}

// grantsReport is the --json output of wallet free-rounds list.
type grantsReport struct {
	Schema   int           `json:"schema"`
	Currency string        `json:"currency"`
	Exponent uint32        `json:"exponent"`
	Grants   []grantReport `json:"grants"` // oldest first
}

type grantReport struct {
	GrantID      string   `json:"grant_id"`
	State        string   `json:"state"` // active, used, max_win, cancelled or expired
	Games        []string `json:"games"`
	StakeMinor   int64    `json:"stake_minor"`
	Rounds       uint32   `json:"rounds"`
	RoundsPlayed uint32   `json:"rounds_played"`
	RoundsLeft   uint32   `json:"rounds_left"` // 0 unless the grant is active
	WonMinor     int64    `json:"won_minor"`
	MaxWinMinor  int64    `json:"max_win_minor"` // 0 if there is no limit
	ExpiresAtMS  int64    `json:"expires_at_ms"`
}

func newGrantsReport(found *edgereelv1.ListFreeRoundsResponse) *grantsReport {
	r := &grantsReport{Schema: 1, Currency: found.GetCurrency(), Exponent: found.GetExponent(), Grants: []grantReport{}}
	for _, g := range found.GetGrants() {
		r.Grants = append(r.Grants, grantReport{
			GrantID: g.GetGrantId(), State: g.GetState(), Games: g.GetGames(), StakeMinor: g.GetStakeMinor(), Rounds: g.GetRounds(),
			RoundsPlayed: g.GetRoundsPlayed(), RoundsLeft: g.GetRoundsLeft(), WonMinor: g.GetWonMinor(), MaxWinMinor: g.GetMaxWinMinor(),
			ExpiresAtMS: g.GetExpiresAtMs(),
		})
	}
	return r
}

// Run prints the grants.
func (f *freeRoundsList) Run(ctx context.Context, std *streams) error {
	file, c, err := f.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	var found *edgereelv1.ListFreeRoundsResponse
	err = nameWallet(file, c, f.Wallet, "").call(ctx, func(named namedWallet) (err error) {
		req := &edgereelv1.ListFreeRoundsRequest{Wallet: named.id}
		found, err = c.Operator(file.OperatorToken).ListFreeRounds(ctx, req)
		return err
	})
	if err != nil {
		return err
	}
	r := newGrantsReport(found)
	if f.JSON {
		return printJSON(std.out, r)
	}
	if len(r.Grants) == 0 {
		_, err := fmt.Fprintln(std.out, "The wallet has no free rounds.")
		return err
	}
	table := tabwriter.NewWriter(std.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "GRANT\tSTATE\tPLAYED\tSTAKE\tWON\tEXPIRES (UTC)\tGAMES")
	for _, g := range r.Grants {
		won := amount(g.WonMinor, r.Exponent, r.Currency)
		if g.MaxWinMinor != 0 {
			won += " of " + amount(g.MaxWinMinor, r.Exponent, r.Currency)
		}
		fmt.Fprintf(table, "%s\t%s\t%d of %d\t%s\t%s\t%s\t%s\n", printable(g.GrantID), g.State, g.RoundsPlayed, g.Rounds,
			amount(g.StakeMinor, r.Exponent, r.Currency), won, clockTime(g.ExpiresAtMS), strings.Join(g.Games, ", "))
	}
	return table.Flush()
}
