package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// playerGroup is `edgereel player`.
type playerGroup struct {
	Launch           playerLaunch  `cmd:"" help:"Get a single-use URL that opens a game."`
	SignOut          playerSignOut `cmd:"" help:"Sign a player out of all games, and keep open rounds."`
	Block            playerBlock   `cmd:"" help:"Block a player in all their wallets, immediately."`
	Unblock          playerUnblock `cmd:"" help:"Lift a player's block."`
	Blocks           playerBlocks  `cmd:"" help:"List a player's blocks."`
	ImportExclusions playerExclude `cmd:"" help:"Load a list of self-excluded players."`
	Erase            playerErase   `cmd:"" help:"Close a player's wallets and remove the link to the player, permanently."`
}

// orderFlags are the flags shared by player block and player unblock.
type orderFlags struct {
	reachFlags
	Player string `arg:"" help:"Player id, as passed to OpenWallet."`
	Person string `help:"Name of the person who requests this. Required unless your token is personal." placeholder:"NAME"`
	Reason string `help:"Reason to record in the ledger." required:"" placeholder:"TEXT"`
	Key    string `help:"Idempotency key. A delayed duplicate with the same key has no effect (default: a new key)." placeholder:"ID"`
}

type playerBlock struct {
	orderFlags
	AllowDeposits bool `help:"Continue to accept deposits."`
	FreezeMoney   bool `help:"Also reject withdrawals, including the operator's."`

	ID                 string `help:"Id of the block. Only an unblock with this id lifts it." placeholder:"ID"`
	Until              string `help:"End of the term: a date in UTC, an RFC 3339 time, or forever." placeholder:"TIME"`
	SelfExclusion      bool   `help:"Let nobody lift the block before --until."`
	AllowUnknownPlayer bool   `help:"Accept a player who has no wallet."`
}

type playerUnblock struct {
	orderFlags
	ID string `help:"Block to lift (default: the only one that was placed without --id, a term, --freeze-money or --self-exclusion)." placeholder:"ID"`
}

// blockResponse is the response of BlockPlayer or UnblockPlayer.
type blockResponse interface {
	GetWallets() []*edgereelv1.BlockedWallet
	GetBlocks() []*edgereelv1.BlockRecord
}

// playerReport is the --json output of player block and player unblock.
type playerReport struct {
	Schema  int                    `json:"schema"`
	Player  string                 `json:"player"`
	Wallets []*blockedWalletReport `json:"wallets"`
	Blocks  []blockRecordReport    `json:"blocks"` // the blocks in force
}

type blockedWalletReport struct {
	Wallet        string       `json:"wallet"`
	Currency      string       `json:"currency"`
	Exponent      uint32       `json:"exponent"`
	BalanceMinor  int64        `json:"balance_minor"`
	HeldMinor     int64        `json:"held_minor"`
	SessionsEnded uint32       `json:"sessions_ended"`
	OpenRounds    []string     `json:"open_rounds"` // the rounds that are still open; round resolve can settle them
	Blocked       *blockReport `json:"blocked"`
	Seamless      bool         `json:"seamless,omitempty"` // true if the casino keeps the balance, so that balance_minor is 0
}

// blockReport is the set of actions that the player is blocked from. It is null if the
// player is not blocked.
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

func (*playerBlock) Help() string {
	return `Once this command returns, the player cannot play, open a session or deposit on any
node. Their tokens are revoked and their sessions are closed. An open round keeps
its money on hold until it is settled with "edgereel round resolve". You can still
pay out the player's balance.

A player without a wallet needs --allow-unknown-player, because the id may be mistyped.
Without it, a self-exclusion is still stored, but the command does not succeed.

Exit codes: 0 blocked in all wallets, 10 stored but the player has no wallet, 1 rejected
or incomplete (run it again), 2 usage.

Examples:
  edgereel player block anna --person ben --reason "case 812" --self-exclusion --until 2035-01-01
  edgereel player block anna --person ben --reason "court order 12" --freeze-money --id court-12`
}

func (*playerUnblock) Help() string {
	return `The player needs a new token. Their earlier tokens and sessions stay invalid.
Other blocks stay in force, and a self-exclusion cannot be lifted early.

Exit codes: 0 lifted in all wallets, 1 rejected or incomplete (run it again), 2
usage.

Examples:
  edgereel player unblock anna --person ben --reason "the order has ended" --id court-12`
}

func (o *orderFlags) check() error {
	o.Person = o.orSubject(o.Person)
	if strings.TrimSpace(o.Person) == "" || strings.TrimSpace(o.Reason) == "" {
		return usage("--person and --reason must not be empty")
	}
	o.Key = cmp.Or(o.Key, rand.Text())
	return nil
}

// Run blocks the player.
func (p *playerBlock) Run(ctx context.Context, std *streams) error {
	untilMS, err := parseTermMS(p.Until, p.SelfExclusion)
	if err == nil && untilMS != 0 && p.Key != "" {
		err = refuseRelativeTime("--until", p.Until, time.Now())
	}
	if err != nil {
		return err
	}
	return p.submit(ctx, std, !p.AllowUnknownPlayer, func(o *client.Operator) (blockResponse, error) {
		return o.BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{
			Player: p.Player, Key: p.Key, Person: p.Person, Reason: p.Reason, AllowDeposits: p.AllowDeposits, FreezeMoney: p.FreezeMoney,
			BlockId: p.ID, UntilMs: untilMS, SelfExclusion: p.SelfExclusion, AllowUnknownPlayer: p.AllowUnknownPlayer,
		})
	})
}

// Run unblocks the player.
func (p *playerUnblock) Run(ctx context.Context, std *streams) error {
	return p.submit(ctx, std, false, func(o *client.Operator) (blockResponse, error) {
		return o.UnblockPlayer(ctx, &edgereelv1.UnblockPlayerRequest{Player: p.Player, Key: p.Key, Person: p.Person, Reason: p.Reason, BlockId: p.ID})
	})
}

// submit validates the flags, calls send, and prints the player's wallets.
func (o *orderFlags) submit(ctx context.Context, std *streams, needsWallet bool, send func(*client.Operator) (blockResponse, error)) error {
	if err := o.check(); err != nil {
		return err
	}
	file, c, err := o.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	as := c.Operator(file.OperatorToken)
	res, err := send(as)
	if client.CodeOf(err) == "unknown_player" {
		suggestPlayers(ctx, std.err, as, o.Player)
	}
	if err != nil {
		return err
	}
	report := newPlayerReport(o.Player, res.GetWallets(), res.GetBlocks()...)
	if o.JSON {
		err = printJSON(std.out, report)
	} else {
		err = report.print(std.out)
	}
	if err == nil && needsWallet && len(report.Wallets) == 0 {
		return reachedNobody(ctx, std.err, file, c, o.Player, "The block is stored for that id, but has stopped nobody.")
	}
	if len(report.Wallets) == 0 {
		suggestPlayers(ctx, std.err, as, o.Player)
	}
	return err
}

func newPlayerReport(player string, wallets []*edgereelv1.BlockedWallet, blocks ...*edgereelv1.BlockRecord) *playerReport {
	report := &playerReport{Schema: 1, Player: player, Wallets: []*blockedWalletReport{}, Blocks: newBlockRecordReports(blocks)}
	for _, b := range wallets {
		w := b.GetWallet()
		one := &blockedWalletReport{
			Wallet: w.GetWallet(), Currency: w.GetCurrency(), Exponent: w.GetExponent(), BalanceMinor: w.GetBalanceMinor(), HeldMinor: w.GetHeldMinor(),
			SessionsEnded: b.GetSessionsEnded(), OpenRounds: []string{}, Blocked: newBlockReport(b.GetBlock()), Seamless: w.GetSeamless(),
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

// from returns the blocked actions as text for display.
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
	if len(r.Wallets) == 0 {
		return printBlocks(out, r.Blocks, 0)
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "WALLET\tBALANCE\tHELD\tBLOCKED FROM\tSESSIONS ENDED\tOPEN ROUNDS")
	for _, w := range r.Wallets {
		balance := amount(w.BalanceMinor, w.Exponent, w.Currency)
		if w.Seamless {
			balance = "at the casino"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%d\t%s\n", w.Wallet, balance, amount(w.HeldMinor, w.Exponent, w.Currency),
			w.Blocked.from(), w.SessionsEnded, strings.Join(w.OpenRounds, " "))
	}
	if err := table.Flush(); err != nil || len(r.Blocks) == 0 {
		return err
	}
	fmt.Fprintln(out)
	return printBlocks(out, r.Blocks, len(r.Wallets))
}
