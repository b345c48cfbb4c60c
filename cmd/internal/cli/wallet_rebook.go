package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/sync/errgroup"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/seamless/reconcile"
)

// walletRebook is `edgereel wallet rebook`.
type walletRebook struct {
	reachFlags
	File   string `arg:"" help:"The undone-cash.csv of a restore, or - for standard input."`
	DryRun bool   `help:"Only count the payments that would be booked."`
}

// rebookReport is the --json output of wallet rebook.
type rebookReport struct {
	Schema         int    `json:"schema"`
	Operator       string `json:"operator"`
	DryRun         bool   `json:"dry_run"`
	Booked         int    `json:"booked"` // with --dry-run, the payments that would be booked
	AlreadyBooked  int    `json:"already_booked"`
	Cancelled      int    `json:"cancelled"`
	OtherOperators int    `json:"other_operators"` // the rows that need another operator's token
}

func (*walletRebook) Help() string {
	return `Books your operator's rows of undone-cash.csv again, each wallet's in their original
order. It skips the payments that are booked or cancelled, so it is safe to repeat.
First cancel those that must not return, with wallet reverse.

The file may have been filtered, sorted and saved as CSV by a spreadsheet. If a row has an
id that the ledger does not know, nothing is booked. See docs/reference/reconcile.md.` + cashExits +
		`  edgereel wallet rebook prod-2/undone-cash.csv --dry-run
  edgereel wallet rebook prod-2/undone-cash.csv`
}

// Run repeats the payments.
func (w *walletRebook) Run(ctx context.Context, std *streams) error {
	rows, err := w.read(std.in)
	if err != nil {
		return fmt.Errorf("read %s: %w", w.File, err)
	}
	file, conn, err := w.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(conn)
	claims, err := token.Peek(file.OperatorToken)
	if err != nil {
		return err
	}
	operator := conn.Operator(file.OperatorToken)
	report := &rebookReport{Schema: 1, Operator: claims.Operator, DryRun: w.DryRun}
	due, err := report.findDue(ctx, operator, rows)
	if err == nil && !w.DryRun {
		err = rebookAll(ctx, operator, due)
	}
	if err != nil {
		return err
	}
	if w.JSON {
		return printJSON(std.out, report)
	}
	verb := "booked"
	if w.DryRun {
		verb = "to book"
	}
	fmt.Fprintf(std.out, "Payments of %s: %d %s, %d already booked, %d cancelled.\n", report.Operator, report.Booked, verb, report.AlreadyBooked, report.Cancelled)
	if report.OtherOperators > 0 {
		fmt.Fprintf(std.out, "The rows of other operators (%d) were skipped. Repeat the command with their tokens.\n", report.OtherOperators)
	}
	return nil
}

func (w *walletRebook) read(stdin io.Reader) ([]reconcile.UndonePayment, error) {
	if w.File == "-" {
		return reconcile.ReadUndone(stdin)
	}
	file, err := os.Open(w.File)
	if err != nil {
		return nil, err
	}
	rows, err := reconcile.ReadUndone(file)
	return rows, errors.Join(err, file.Close())
}

// findDue counts the rows, and returns the outstanding ones by wallet. It rejects an id that the
// ledger has not reserved, such as 7 for 007, which would be booked as a second payment.
func (r *rebookReport) findDue(ctx context.Context, operator *client.Operator, rows []reconcile.UndonePayment) (map[string][]reconcile.UndonePayment, error) {
	found := make([]*edgereelv1.LookUpTransactionResponse, len(rows))
	calls, ctx := errgroup.WithContext(ctx)
	calls.SetLimit(bulkCalls)
	for i, p := range rows {
		if p.Operator == r.Operator {
			calls.Go(func() (err error) {
				if found[i], err = operator.LookUpTransaction(ctx, &edgereelv1.LookUpTransactionRequest{Wallet: p.Wallet, TransactionId: p.TransactionID}); err != nil {
					return fmt.Errorf("line %d: %w", p.Line, err)
				}
				return nil
			})
		}
	}
	if err := calls.Wait(); err != nil {
		return nil, err
	}
	due := map[string][]reconcile.UndonePayment{}
	for i, p := range rows {
		switch state := found[i].GetState(); {
		case p.Operator != r.Operator:
			r.OtherOperators++
		case found[i].GetUndone():
			r.Booked++
			due[p.Wallet] = append(due[p.Wallet], p)
		case state == edgereelv1.TransactionState_TRANSACTION_STATE_NEVER_SEEN || cmp.Or(found[i].GetWallet(), p.Wallet) != p.Wallet:
			return nil, fmt.Errorf("line %d: this cluster has no undone payment %q in that wallet: check --cluster, and if a spreadsheet has changed the id, import the column as text", p.Line, p.TransactionID)
		case state == edgereelv1.TransactionState_TRANSACTION_STATE_CANCELLED:
			r.Cancelled++
		default:
			r.AlreadyBooked++
		}
	}
	if len(rows) > 0 && r.OtherOperators == len(rows) {
		return nil, fmt.Errorf("no row belongs to %s: use a token of the operator %q", r.Operator, rows[0].Operator)
	}
	return due, nil
}

// rebookAll stops at the first failure, because a wallet's later payments may depend on that one.
func rebookAll(ctx context.Context, operator *client.Operator, due map[string][]reconcile.UndonePayment) error {
	calls, failed := errgroup.WithContext(ctx)
	calls.SetLimit(bulkCalls)
	for _, payments := range due {
		calls.Go(func() error {
			for _, p := range payments {
				if failed.Err() != nil { // calls in flight finish, so that their outcome is known
					return errors.New("the command was interrupted: repeat it to book the rest")
				}
				if _, err := rebook(ctx, operator, p); err != nil {
					return fmt.Errorf("line %d: %w", p.Line, err)
				}
				noteChange(ctx)
			}
			return nil
		})
	}
	return calls.Wait()
}

func rebook(ctx context.Context, o *client.Operator, p reconcile.UndonePayment) (*edgereelv1.CashResponse, error) {
	reason := cmp.Or(strings.TrimSpace(p.Reason), "restored")
	switch p.Kind {
	case "deposit":
		return o.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.Wallet, TransactionId: p.TransactionID, AmountMinor: p.AmountMinor, Currency: p.Currency, Reason: reason})
	case "withdraw":
		return o.Withdraw(ctx, &edgereelv1.WithdrawRequest{Wallet: p.Wallet, TransactionId: p.TransactionID, AmountMinor: -p.AmountMinor, Currency: p.Currency, Reason: reason})
	case "chargeback":
		return o.Chargeback(ctx, &edgereelv1.ChargebackRequest{
			Wallet: p.Wallet, TransactionId: p.TransactionID, AmountMinor: -p.AmountMinor, Currency: p.Currency, OriginalTransactionId: p.Reverses, Reason: reason,
		})
	case "reverse":
		return o.Reverse(ctx, &edgereelv1.ReverseRequest{Wallet: p.Wallet, TransactionId: p.TransactionID, OriginalTransactionId: p.Reverses, Reason: reason})
	default: // ReadUndone admits no other kind
		return o.Correct(ctx, &edgereelv1.CorrectRequest{Wallet: p.Wallet, TransactionId: p.TransactionID, AmountMinor: p.AmountMinor, Currency: p.Currency, Reason: reason})
	}
}
