package cli

import (
	"context"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// roundList is `edgereel round list`.
type roundList struct {
	reachFlags
	MinAge time.Duration `help:"List only rounds whose session is at least this old, for example 720h." placeholder:"DURATION"`
	Limit  uint32        `help:"Maximum number of rounds to list, up to 1000 (default ${default})." default:"100" placeholder:"N"`
}

// roundListReport is the --json output of round list.
type roundListReport struct {
	Schema int               `json:"schema"`
	Total  uint64            `json:"total"`  // the number of matching rounds, including those beyond --limit
	Rounds []openRoundReport `json:"rounds"` // the oldest first
}

type openRoundReport struct {
	Round             string `json:"round"`
	Game              string `json:"game"`
	Currency          string `json:"currency"`
	Exponent          uint32 `json:"exponent"`
	StakeMinor        int64  `json:"stake_minor"`
	WinSoFarMinor     int64  `json:"win_so_far_minor"`
	HeldMinor         int64  `json:"held_minor"` // the round's cost and wins
	SessionOpenedAtMS int64  `json:"session_opened_at_ms"`
	State             string `json:"state"`    // open, abandoned or frozen
	Approver          string `json:"approver"` // the first approver of a resolution; empty if there is none

	Jackpot        roundPrize `json:"jackpot,omitzero"`          // part of win_so_far_minor; it is paid however the round ends
	JackpotPending bool       `json:"jackpot_pending,omitempty"` // true while the round waits for a jackpot's decision
}

func (*roundList) Help() string {
	return `Lists your operator's open rounds in all shards, oldest first. A round in the state
"open" can be finished only by its player. An "abandoned" round, whose session is 30
days old or whose player is blocked, can also be settled with round resolve. A
"frozen" round can be settled only by two approvers.

Exit codes: 0 listed, 1 a shard is unreachable, 2 usage.

Examples:
  edgereel round list
  edgereel round list --min-age 720h --json | jq -r '.rounds[].round'`
}

// Run lists the open rounds.
func (r *roundList) Run(ctx context.Context, std *streams) error {
	if r.MinAge < 0 || r.Limit == 0 {
		return usage("--min-age must not be negative and --limit must be at least 1")
	}
	file, c, err := r.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	found, err := c.Operator(file.OperatorToken).ListOpenRounds(ctx, &edgereelv1.ListOpenRoundsRequest{
		MinAgeSeconds: int64(r.MinAge / time.Second), Limit: r.Limit,
	})
	if err != nil {
		return err
	}
	report := newRoundListReport(found)
	if r.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out)
}

func newRoundListReport(found *edgereelv1.ListOpenRoundsResponse) *roundListReport {
	report := &roundListReport{Schema: 1, Total: found.GetTotal(), Rounds: []openRoundReport{}}
	for _, o := range found.GetRounds() {
		state := "open"
		switch {
		case o.GetRound().GetFrozen():
			state = "frozen"
		case o.GetAbandoned():
			state = "abandoned"
		}
		report.Rounds = append(report.Rounds, openRoundReport{
			Round: o.GetRound().GetRound(), Game: o.GetGame(), Currency: o.GetCurrency(), Exponent: o.GetExponent(),
			StakeMinor: o.GetRound().GetStakeMinor(), WinSoFarMinor: o.GetRound().GetWinSoFarMinor(), HeldMinor: o.GetHeldMinor(),
			SessionOpenedAtMS: o.GetSessionOpenedAtMs(), State: state, Approver: o.GetApprover(),
			Jackpot: newRoundPrize(o.GetRound().GetJackpot()), JackpotPending: o.GetRound().GetJackpotPending(),
		})
	}
	return report
}

func (r *roundListReport) print(out io.Writer) error {
	if len(r.Rounds) == 0 {
		_, err := fmt.Fprintln(out, "no open rounds match")
		return err
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ROUND\tGAME\tSTAKE\tWON SO FAR\tHELD\tSESSION OPENED\tSTATE")
	for _, o := range r.Rounds {
		state := o.State
		if o.JackpotPending {
			state += ", waiting for a jackpot"
		}
		if o.Approver != "" {
			state += fmt.Sprintf(", resolution requested by %q", o.Approver)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", o.Round, o.Game, amount(o.StakeMinor, o.Exponent, o.Currency),
			amount(o.WinSoFarMinor, o.Exponent, o.Currency)+o.Jackpot.suffix(o.Exponent, o.Currency), amount(o.HeldMinor, o.Exponent, o.Currency),
			time.UnixMilli(o.SessionOpenedAtMS).UTC().Format(time.DateTime), state)
	}
	if r.Total > uint64(len(r.Rounds)) {
		fmt.Fprintf(table, "%d more; see --limit\n", r.Total-uint64(len(r.Rounds)))
	}
	return table.Flush()
}
