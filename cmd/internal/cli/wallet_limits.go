package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

type walletLimits struct {
	reachFlags
	Wallet       string         `arg:"" help:"Id of the wallet, or of its player."`
	DailyLoss    *int64         `help:"Loss limit per day, in minor units." placeholder:"MINOR"`
	WeeklyLoss   *int64         `help:"Loss limit per week." placeholder:"MINOR"`
	MonthlyLoss  *int64         `help:"Loss limit per month." placeholder:"MINOR"`
	SessionTime  *time.Duration `help:"Longest play without a break of 30 minutes." placeholder:"DURATION"`
	StakeCap     *int64         `help:"Most that a round may cost." placeholder:"MINOR"`
	RealityCheck *time.Duration `help:"Time between reality checks (0: the brand's)." placeholder:"DURATION"`
	HigherStakes *bool          `help:"Allow the profile's higher round cost (=false undoes it)."`
	Confirm      bool           `help:"Confirm increases to these values after their 24 hours."`
	Currency     string         `help:"Currency of the amounts (default: the wallet's)." placeholder:"CODE"`
	Reason       string         `help:"Reason to record in the ledger." placeholder:"TEXT"`
	Key          string         `help:"Idempotency key (default: a new key)." placeholder:"ID"`
}

func (*walletLimits) Help() string {
	return `Changes the limits that you pass, and lists all of them. A stricter limit applies at
once. A looser one, or 0 for no limit, applies after 24 hours. Times apply to all of
the player's wallets. Once one has a loss limit, the others need their own to play.

Exit codes: 0 done, 1 failed, 2 usage.

Examples:
  edgereel wallet limits demo-eu
  edgereel wallet limits demo-eu --daily-loss 5000 --session-time 2h
  edgereel wallet limits demo-eu --daily-loss 8000 --confirm`
}

// playerLimitsReport is the --json output of wallet limits.
type playerLimitsReport struct {
	Schema   int                 `json:"schema"`
	Wallet   string              `json:"wallet"`
	Currency string              `json:"currency"`
	Exponent uint32              `json:"exponent"`
	Limits   []playerLimitReport `json:"limits"`
}

type playerLimitReport struct {
	Kind         string `json:"kind"`  // daily_loss, weekly_loss, monthly_loss, session_time, stake_cap, reality_check_interval or higher_stakes
	Value        int64  `json:"value"` // in minor units, or in milliseconds for a time
	Used         int64  `json:"used"`
	ResetsAtMS   int64  `json:"resets_at_ms"`
	PendingValue int64  `json:"pending_value"` // 0 if the limit ends
	PendingAtMS  int64  `json:"pending_at_ms"` // 0 if no change is pending

	NeedsConfirmation bool   `json:"needs_confirmation,omitempty"` // the pending value waits for --confirm
	LimitedIn         string `json:"limited_in,omitempty"`         // the currency whose loss limit stops paid rounds in this wallet
}

// Run sets and lists the limits.
func (w *walletLimits) Run(ctx context.Context, std *streams) error {
	if t := w.SessionTime; t != nil && *t != 0 && *t < time.Second {
		return usage("--session-time must be at least 1s, or 0 for no limit")
	}
	file, c, err := w.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	name := nameWallet(file, c, w.Wallet, w.Currency)
	call := name.call
	if w.hasAmounts() {
		call = name.callWithCurrency
	}
	var found *edgereelv1.Wallet
	err = call(ctx, func(named namedWallet) (err error) {
		found, err = w.send(ctx, c.Operator(file.OperatorToken), named)
		return err
	})
	if err != nil {
		return err
	}
	report := &playerLimitsReport{1, found.GetWallet(), found.GetCurrency(), found.GetExponent(), []playerLimitReport{}}
	for _, l := range found.GetLimits() {
		report.Limits = append(report.Limits, playerLimitReport{l.GetKind(), l.GetValue(), l.GetUsed(), l.GetResetsAtMs(), l.GetPendingValue(), l.GetPendingAtMs(), l.GetNeedsConfirmation(), l.GetLimitedIn()})
	}
	if w.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out)
}

func (w *walletLimits) hasAmounts() bool {
	return cmp.Or(w.DailyLoss, w.WeeklyLoss, w.MonthlyLoss, w.StakeCap) != nil
}

func (w *walletLimits) send(ctx context.Context, o *client.Operator, wallet namedWallet) (*edgereelv1.Wallet, error) {
	req := &edgereelv1.SetLimitsRequest{
		Wallet: wallet.id, Key: cmp.Or(w.Key, rand.Text()), Reason: w.Reason, DailyLossMinor: w.DailyLoss, WeeklyLossMinor: w.WeeklyLoss, MonthlyLossMinor: w.MonthlyLoss,
		StakeCapMinor: w.StakeCap, HigherStakes: w.HigherStakes, Confirm: w.Confirm,
	}
	if w.hasAmounts() {
		req.Currency = wallet.currency
	} else if w.SessionTime == nil && w.RealityCheck == nil && w.HigherStakes == nil {
		if w.Confirm {
			return nil, usage("--confirm needs the values to confirm, such as --daily-loss 8000")
		}
		res, err := o.GetWallet(ctx, wallet.id, false)
		return res.GetWallet(), err
	}
	if w.SessionTime != nil {
		req.SessionTimeMs = new(w.SessionTime.Milliseconds())
	}
	if w.RealityCheck != nil {
		req.RealityCheckIntervalMs = new(w.RealityCheck.Milliseconds())
	}
	res, err := o.SetLimits(ctx, req)
	return res.GetWallet(), err
}

func (r *playerLimitsReport) print(out io.Writer) error {
	if len(r.Limits) == 0 {
		_, err := fmt.Fprintln(out, "The wallet has no limits.")
		return err
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "LIMIT\tVALUE\tUSED\tRESETS (UTC)\tPENDING")
	note := ""
	for _, l := range r.Limits {
		used, resets := "-", "-"
		if l.ResetsAtMS != 0 {
			used, resets = r.format(l.Kind, l.Used), clockTime(l.ResetsAtMS)
		}
		if l.LimitedIn != "" {
			note = fmt.Sprintf("The player has a loss limit in %s, and needs one in %s to play in this wallet.\n", l.LimitedIn, r.Currency)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", l.Kind, r.format(l.Kind, l.Value), used, resets, r.pending(l))
	}
	fmt.Fprint(table, note)
	return table.Flush()
}

func (r *playerLimitsReport) format(kind string, value int64) string {
	switch kind {
	case "session_time", "reality_check_interval":
		return (time.Duration(value) * time.Millisecond).Round(time.Second).String()
	case "higher_stakes":
		return "yes"
	}
	return amount(value, r.Exponent, r.Currency)
}

func (r *playerLimitsReport) pending(l playerLimitReport) string {
	if l.PendingAtMS == 0 {
		return "-"
	}
	text := "ends " + clockTime(l.PendingAtMS)
	if l.PendingValue != 0 {
		text = r.format(l.Kind, l.PendingValue) + " from " + clockTime(l.PendingAtMS)
	}
	if l.NeedsConfirmation {
		text += ", if confirmed after that"
	}
	return text
}
