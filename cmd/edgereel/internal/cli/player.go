package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// playerGroup is `edgereel player`.
type playerGroup struct {
	Block   playerBlock   `cmd:"" help:"Keep a player from all his wallets, at once."`
	Unblock playerUnblock `cmd:"" help:"Let a player back."`
}

// orderFlags are what both orders have in common.
type orderFlags struct {
	reachFlags
	Player string `arg:"" help:"The player, as OpenWallet named him."`
	Person string `help:"Who gives the order." required:"" placeholder:"NAME"`
	Reason string `help:"Why, for the ledger." required:"" placeholder:"TEXT"`
	Key    string `help:"Your own id of this order: a late copy of it changes nothing. Default is a new one." placeholder:"ID"`
}

type playerBlock struct {
	orderFlags
	AllowDeposits bool `help:"Deposits go on."`
	FreezeMoney   bool `help:"Withdrawals are refused too, yours included."`
}

type playerUnblock struct{ orderFlags }

// playerReport is --json of both.
type playerReport struct {
	Schema  int                    `json:"schema"`
	Player  string                 `json:"player"`
	Wallets []*blockedWalletReport `json:"wallets"`
}

type blockedWalletReport struct {
	Wallet        string       `json:"wallet"`
	Currency      string       `json:"currency"`
	Exponent      uint32       `json:"exponent"`
	BalanceMinor  int64        `json:"balance_minor"`
	HeldMinor     int64        `json:"held_minor"`
	SessionsEnded uint32       `json:"sessions_ended"`
	OpenRounds    []string     `json:"open_rounds"` // two persons can end them now
	Blocked       *blockReport `json:"blocked"`
}

// blockReport is what a player is kept from; null for nothing.
type blockReport struct {
	Play        bool   `json:"play"`
	Deposits    bool   `json:"deposits"`
	Withdrawals bool   `json:"withdrawals"`
	Reason      string `json:"reason"`
	Person      string `json:"person"`
	TimeMS      int64  `json:"time_ms"`
}

func newBlockReport(b *edgereelv1.PlayerBlock) *blockReport {
	if b == nil {
		return nil
	}
	return &blockReport{
		Play: b.GetPlay(), Deposits: b.GetDeposits(), Withdrawals: b.GetWithdrawals(), Reason: b.GetReason(), Person: b.GetPerson(), TimeMS: b.GetTimeMs(),
	}
}

// Help is shown by --help.
func (*playerBlock) Help() string {
	return `From the moment this returns, no node lets the player play, open a session or pay in,
and every token he has is refused. Sessions end; a round that stands open holds its money
until two persons end it with "edgereel round resolve". You can still pay him out.

Exit codes: 0 blocked in all his wallets, 1 refused or something is left (repeat it), 2 usage.

Examples:
  edgereel player block anna --person ben --reason "self-exclusion, case 812"
  edgereel player block anna --person ben --reason "court order 12" --freeze-money --json`
}

// Help is shown by --help.
func (*playerUnblock) Help() string {
	return `The player needs a new token. What he had before stays ended.

Exit codes: 0 let back in all his wallets, 1 refused or something is left (repeat it), 2 usage.

Examples:
  edgereel player unblock anna --person ben --reason "case 812 is closed"`
}

func (o *orderFlags) check() error {
	if strings.TrimSpace(o.Person) == "" || strings.TrimSpace(o.Reason) == "" {
		return usage("--person and --reason must not be empty")
	}
	o.Key = cmp.Or(o.Key, rand.Text())
	return nil
}

// Run blocks.
func (p *playerBlock) Run(ctx context.Context, std *streams) error {
	return p.give(ctx, std, func(o *client.Operator) ([]*edgereelv1.BlockedWallet, error) {
		res, err := o.BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{
			Player: p.Player, Key: p.Key, Person: p.Person, Reason: p.Reason, AllowDeposits: p.AllowDeposits, FreezeMoney: p.FreezeMoney,
		})
		return res.GetWallets(), err
	})
}

// Run lets back.
func (p *playerUnblock) Run(ctx context.Context, std *streams) error {
	return p.give(ctx, std, func(o *client.Operator) ([]*edgereelv1.BlockedWallet, error) {
		res, err := o.UnblockPlayer(ctx, &edgereelv1.UnblockPlayerRequest{Player: p.Player, Key: p.Key, Person: p.Person, Reason: p.Reason})
		return res.GetWallets(), err
	})
}

// give completes the order, sends it, and prints the player's wallets.
func (o *orderFlags) give(ctx context.Context, std *streams, send func(*client.Operator) ([]*edgereelv1.BlockedWallet, error)) error {
	if err := o.check(); err != nil {
		return err
	}
	file, c, err := o.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	wallets, err := send(c.Operator(file.OperatorToken))
	if err != nil {
		return err
	}
	report := newPlayerReport(o.Player, wallets)
	if o.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out)
}

func newPlayerReport(player string, wallets []*edgereelv1.BlockedWallet) *playerReport {
	report := &playerReport{Schema: 1, Player: player, Wallets: []*blockedWalletReport{}}
	for _, b := range wallets {
		w := b.GetWallet()
		one := &blockedWalletReport{
			Wallet: w.GetWallet(), Currency: w.GetCurrency(), Exponent: w.GetExponent(), BalanceMinor: w.GetBalanceMinor(), HeldMinor: w.GetHeldMinor(),
			SessionsEnded: b.GetSessionsEnded(), OpenRounds: []string{}, Blocked: newBlockReport(b.GetBlock()),
		}
		for _, s := range w.GetSessions() {
			if r := s.GetOpenRound(); r != nil {
				one.OpenRounds = append(one.OpenRounds, r.GetRound())
			}
		}
		report.Wallets = append(report.Wallets, one)
	}
	return report
}

// from says what a player is kept from, for a person.
func (b *blockReport) from() string {
	if b == nil {
		return "nothing"
	}
	words := []string{"play"}
	if b.Deposits {
		words = append(words, "deposits")
	}
	if b.Withdrawals {
		words = append(words, "withdrawals")
	}
	return strings.Join(words, ", ")
}

func (r *playerReport) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "WALLET\tBALANCE\tHELD\tKEPT FROM\tSESSIONS ENDED\tOPEN ROUNDS")
	for _, w := range r.Wallets {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%d\t%s\n", w.Wallet, amount(w.BalanceMinor, w.Exponent, w.Currency), amount(w.HeldMinor, w.Exponent, w.Currency),
			w.Blocked.from(), w.SessionsEnded, strings.Join(w.OpenRounds, " "))
	}
	return table.Flush()
}
