package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

// cashFlags are the flags shared by wallet deposit, withdraw, reverse and chargeback.
type cashFlags struct {
	reachFlags
	Wallet      string `arg:"" help:"Id of the wallet, or of its player."`
	Transaction string `help:"Your id for this transaction. It is the idempotency key: retrying with the same id is safe." required:"" placeholder:"ID"`
	Reason      string `help:"Reason to record in the ledger." required:"" placeholder:"TEXT"`

	// file is set by book. inSandbox is true if the payment went to the sandbox wallet of dev.
	file      *clusterfile.File
	inSandbox bool
}

// sumFlags specify an amount of money.
type sumFlags struct {
	Amount   int64  `help:"Amount in minor units (100 is 1.00 EUR, or 100 JPY)." required:"" placeholder:"MINOR"`
	Currency string `help:"Currency of the amount (default: the wallet's)." placeholder:"CODE"`
}

// approverFlags name the second approver, if the operator's profile requires one.
type approverFlags struct {
	Approval string `help:"The second approver's output of edgereel wallet approve." placeholder:"TEXT" xor:"approver"`
	Approver string `help:"Unverified name of the second approver. It does not count with approvals: by-token." placeholder:"NAME" xor:"approver"`
}

type walletDeposit struct {
	cashFlags
	sumFlags
}

type walletWithdraw struct {
	cashFlags
	sumFlags
	approverFlags
}

type walletReverse struct {
	cashFlags
	Original string `help:"Id of the payment to undo." required:"" placeholder:"ID"`
	approverFlags
}

// cashReport is the --json output of wallet deposit, withdraw, reverse and chargeback.
type cashReport struct {
	Schema       int    `json:"schema"`
	Wallet       string `json:"wallet"`
	Transaction  string `json:"transaction"`
	BalanceMinor int64  `json:"balance_minor"` // the balance after the transaction
	// ShortfallMinor is the amount that a reversal or chargeback could not recover because it was
	// already spent. The wallet owes it.
	ShortfallMinor int64  `json:"shortfall_minor"`
	Tombstone      bool   `json:"tombstone"` // true if the original transaction has not arrived; it will be rejected if it does
	Shard          uint32 `json:"shard"`
	ShardSeq       uint64 `json:"shard_seq"` // the transaction's position in the ledger
	Repeat         bool   `json:"repeat"`    // true if an earlier run, or this run's own earlier attempt, had committed it; the fields above then describe that attempt
	// BalanceNowMinor is the balance at the time of this response.
	BalanceNowMinor int64 `json:"balance_now_minor"`
}

const cashExits = `

Exit codes: 0 committed, 1 rejected, outcome unknown or cluster unreachable (the
error says which), 2 usage.

Examples:
`

func (*walletDeposit) Help() string {
	return `Moves money from the operator's cash account to a wallet. Under dev --seamless, it
tops up a demo player at the sandbox casino. Any other seamless wallet refuses it.` + cashExits +
		`  edgereel wallet deposit 00f3a1… --amount 5000 --transaction bank-771 --reason "transfer 771"`
}

func (*walletWithdraw) Help() string {
	return `Moves money from a wallet to the operator's cash account.` + cashExits +
		`  edgereel wallet withdraw 00f3a1… --amount 5000 --transaction out-12 --reason "payout 12"
  edgereel wallet withdraw 00f3a1… --amount 900000 --transaction out-13 --reason "payout 13" --approver ben`
}

func (*walletReverse) Help() string {
	return `Reverses one deposit, withdrawal or chargeback. If it has not arrived yet,
it will be rejected when it does.` + cashExits +
		`  edgereel wallet reverse 00f3a1… --original bank-771 --transaction back-771 --reason "wrong wallet" --approver ben`
}

// Run sends the deposit.
func (w *walletDeposit) Run(ctx context.Context, std *streams) error {
	return w.book(ctx, std, &w.sumFlags, func(o *client.Operator) (*edgereelv1.CashResponse, error) {
		res, err := o.Deposit(ctx, &edgereelv1.DepositRequest{
			Wallet: w.Wallet, TransactionId: w.Transaction, AmountMinor: w.Amount, Currency: w.Currency, Reason: w.Reason,
		})
		demo := slices.IndexFunc(w.file.Players, func(p clusterfile.Player) bool { return p.Wallet == w.Wallet })
		if w.inSandbox = client.CodeOf(err) == "seamless_wallet" && w.file.Sandbox.URL != "" && demo >= 0; !w.inSandbox {
			return res, err
		}
		topUp := sandbox.TopUp{TransactionID: w.Transaction, Player: w.file.Players[demo].Player, Currency: w.Currency, AmountMinor: w.Amount}
		balanceMinor, repeat, err := topUp.Send(ctx, w.file.Sandbox.URL, w.file.Sandbox.Key)
		if !errors.Is(err, sandbox.ErrRefused) {
			noteChange(ctx)
		}
		return &edgereelv1.CashResponse{BalanceMinor: balanceMinor, Repeat: repeat}, err
	})
}

// Run sends the withdrawal.
func (w *walletWithdraw) Run(ctx context.Context, std *streams) error {
	return w.book(ctx, std, &w.sumFlags, func(o *client.Operator) (*edgereelv1.CashResponse, error) {
		return o.Withdraw(ctx, &edgereelv1.WithdrawRequest{
			Wallet: w.Wallet, TransactionId: w.Transaction, AmountMinor: w.Amount, Currency: w.Currency, Reason: w.Reason, Approver: w.Approver, Approval: w.Approval,
		})
	})
}

// Run sends the reversal.
func (w *walletReverse) Run(ctx context.Context, std *streams) error {
	return w.book(ctx, std, nil, func(o *client.Operator) (*edgereelv1.CashResponse, error) {
		return o.Reverse(ctx, &edgereelv1.ReverseRequest{
			Wallet: w.Wallet, TransactionId: w.Transaction, OriginalTransactionId: w.Original, Reason: w.Reason, Approver: w.Approver, Approval: w.Approval,
		})
	})
}

// book sends a payment and prints its result. It completes c.Wallet and sum.Currency before it
// calls send. sum is nil for a reversal.
func (c *cashFlags) book(ctx context.Context, std *streams, sum *sumFlags, send func(*client.Operator) (*edgereelv1.CashResponse, error)) error {
	if strings.TrimSpace(c.Transaction) == "" || strings.TrimSpace(c.Reason) == "" {
		return usage("--transaction and --reason must not be empty")
	}
	file, conn, err := c.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(conn)
	c.file = file
	operator := conn.Operator(file.OperatorToken)
	var res *edgereelv1.CashResponse
	pay := func(w namedWallet) (err error) {
		c.Wallet = w.id
		if sum != nil {
			sum.Currency = w.currency
		}
		res, err = send(operator)
		return err
	}
	if sum == nil {
		err = nameWallet(file, conn, c.Wallet, "").call(ctx, pay)
	} else {
		err = nameWallet(file, conn, c.Wallet, sum.Currency).callWithCurrency(ctx, pay)
	}
	if err != nil {
		return err
	}
	report := c.report(res)
	if c.JSON {
		return printJSON(std.out, report)
	}
	retried, moved := hasRetried(operator, res), ""
	var money func(int64) string
	if sum == nil {
		money = amountsOfWallet(ctx, operator, c.Wallet)
	} else {
		money = amountsIn(ctx, operator, sum.Currency)
		moved = "the amount is " + money(sum.Amount) + ", and "
	}
	text := fmt.Sprintf("%s is in the ledger: %sthe balance is %s", report.Transaction, moved, money(report.BalanceNowMinor))
	if report.Repeat && !retried {
		text = fmt.Sprintf("%s was in the ledger already: %sthe balance was %s after it and is %s now", report.Transaction, moved, money(report.BalanceMinor), money(report.BalanceNowMinor))
	}
	switch {
	case c.inSandbox:
		text = fmt.Sprintf("%s is booked at the sandbox casino: %sthe balance is %s", report.Transaction, moved, money(report.BalanceNowMinor))
	case report.Tombstone:
		text += "; the original is not in the ledger, and will be refused if it arrives"
	case report.ShortfallMinor != 0:
		text += fmt.Sprintf("; %s was spent already and is owed", money(report.ShortfallMinor))
	}
	_, err = fmt.Fprintln(std.out, text)
	if report.Repeat && retried {
		fmt.Fprintln(std.err, "note: the request had to be resent, so an earlier run may have booked it; it was not booked twice")
	}
	return err
}

// hasRetried reports whether o or a node has sent a request more than once. A response's repeat flag
// may then refer to the request's own first attempt, and does not show that the operation is old.
func hasRetried(o *client.Operator, res interface{ GetResent() bool }) bool {
	return res.GetResent() || o.Stats().Attempts > o.Stats().Calls
}

func (c *cashFlags) report(res *edgereelv1.CashResponse) *cashReport {
	report := &cashReport{
		Schema: 1, Wallet: c.Wallet, Transaction: c.Transaction, BalanceMinor: res.GetBalanceMinor(), ShortfallMinor: res.GetShortfallMinor(),
		Tombstone: res.GetTombstone(), Shard: res.GetPosition().GetShard(), ShardSeq: res.GetPosition().GetShardSeq(),
		Repeat: res.GetRepeat(), BalanceNowMinor: res.GetBalanceMinor(),
	}
	if res.BalanceNowMinor != nil {
		report.BalanceNowMinor = res.GetBalanceNowMinor()
	}
	return report
}
