package cli

import (
	"context"
	"fmt"
	"io"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/studio"
)

// walletGroup is `edgereel wallet`.
type walletGroup struct {
	Show       walletShow       `cmd:"" help:"Show a wallet, and whether its player can play."`
	Deposit    walletDeposit    `cmd:"" help:"Deposit money into a wallet."`
	Withdraw   walletWithdraw   `cmd:"" help:"Withdraw money from a wallet."`
	Reverse    walletReverse    `cmd:"" help:"Reverse a deposit, withdrawal or chargeback."`
	Chargeback walletChargeback `cmd:"" help:"Record a chargeback, which may leave a debt."`
	Correct    walletCorrect    `cmd:"" help:"Credit or debit any wallet, with two approvers."`
	Rebook     walletRebook     `cmd:"" rare:"" help:"Repeat the payments that a restore has undone."`
	Approve    walletApprove    `cmd:"" help:"Approve a payment or a correction."`

	Transaction walletTransaction `cmd:"" help:"Look up the state of a transaction."`
	Statement   walletStatement   `cmd:"" help:"List a wallet's operations and balances."`
	Limits      walletLimits      `cmd:"" help:"Set or list loss and time limits."`
	FreeRounds  freeRoundsGroup   `cmd:"" help:"Grant, list and cancel free rounds."`
}

type walletShow struct {
	reachFlags
	Wallet string `arg:"" help:"Id of the wallet, or of its player."`
	Stale  bool   `help:"Read from the nearest replica, which may be behind. The output shows its sequence."`
}

func (*walletShow) Help() string {
	return `Reads the wallet through its shard's Raft log, so the result includes every
operation that was acknowledged before the call.

Without --stale, it also shows whether each game would accept the player's cheapest
round, and if not, why. The node makes the checks of a real round, but plays none.

Examples:
  edgereel wallet show demo-eu
  edgereel wallet show 00f3a1… --json | jq .balance_minor`
}

// walletReport is the --json output of wallet show.
type walletReport struct {
	Schema       int    `json:"schema"`
	Wallet       string `json:"wallet"`
	Currency     string `json:"currency"`
	Exponent     uint32 `json:"exponent"`      // the number of digits after the decimal point
	BalanceMinor int64  `json:"balance_minor"` // the amount available to stake, before any reservation
	HeldMinor    int64  `json:"held_minor"`    // the amount held by open rounds
	// ReservedMinor is the sum of the debits that a restore has undone. It is absent if there are none.
	ReservedMinor int64 `json:"reserved_minor,omitempty"`
	// DebtMinor is the amount that a chargeback could not recover because it was
	// already spent. Incoming money repays it first.
	DebtMinor int64           `json:"debt_minor"`
	WalletSeq uint64          `json:"wallet_seq"`
	Shard     uint32          `json:"shard"`
	Epoch     uint32          `json:"epoch"`
	ShardSeq  uint64          `json:"shard_seq"` // the ledger position at which the wallet was read
	ShardHash string          `json:"shard_hash"`
	Node      string          `json:"node"`       // the node that responded
	Stale     bool            `json:"stale"`      // true if a replica served the read because of --stale
	Sessions  []sessionReport `json:"sessions"`   // the open sessions
	LastRound string          `json:"last_round"` // the id of the last round, for ledger export-round; empty with --stale, or if the last 100 operations include no round
	Blocked   *blockReport    `json:"blocked"`

	CarryFraction int64 `json:"carry_fraction,omitempty"` // the part of a minor unit beyond the balance, over 8799558768000000

	Seamless bool `json:"seamless,omitempty"` // true if the casino keeps the balance, so that balance_minor is 0

	Play *playCheckReport `json:"play,omitempty"` // whether the player can play; absent with --stale

	CasinoDebt *casinoDebtReport `json:"casino_debt,omitempty"` // what a seamless casino owes; absent with --stale
}

type sessionReport struct {
	Session    string       `json:"session"`
	Game       string       `json:"game"`
	Commitment string       `json:"commitment"` // the commitment to the server seed
	ClientSeed string       `json:"client_seed"`
	NextStep   uint64       `json:"next_step"`
	Rounds     uint64       `json:"rounds"`
	OpenRound  *roundReport `json:"open_round"` // null if no round is open
}

type roundReport struct {
	Round         string `json:"round"`
	ModuleDigest  string `json:"module_digest"`
	Mode          string `json:"mode"`
	StakeMinor    int64  `json:"stake_minor"`
	WinSoFarMinor int64  `json:"win_so_far_minor"`
	NextActions   uint32 `json:"next_actions"` // a bit mask of the allowed actions
	Frozen        bool   `json:"frozen"`       // true if the round waits for two approvers to resolve it

	Jackpot roundPrize `json:"jackpot,omitzero"` // part of win_so_far_minor; it is paid however the round ends
}

// Run shows a wallet.
func (w *walletShow) Run(ctx context.Context, std *streams) error {
	file, c, err := w.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	var found *edgereelv1.OperatorGetWalletResponse
	err = nameWallet(file, c, w.Wallet, "").call(ctx, func(named namedWallet) (err error) {
		if w.Stale {
			found, err = c.Operator(file.OperatorToken).GetWallet(ctx, named.id, true)
		} else {
			found, err = c.Operator(file.OperatorToken).CheckPlay(ctx, named.id)
		}
		return err
	})
	if err != nil {
		return err
	}
	report := newWalletReport(found)
	if !w.Stale { // lastRound needs the shard's leader, and --stale must work without one
		report.LastRound = lastRound(ctx, c.Operator(file.OperatorToken), report.Wallet)
		report.Play = newPlayCheckReport(found.GetPlayCheck())
	}
	if w.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out)
}

// lastRound returns the id of the newest round among the wallet's last 100 operations,
// or "".
func lastRound(ctx context.Context, o *client.Operator, wallet string) string {
	page, err := o.GetStatement(ctx, &edgereelv1.GetStatementRequest{Wallet: wallet, Limit: 100, NewestFirst: true})
	if err != nil {
		return ""
	}
	for _, line := range page.GetLines() {
		if line.GetRound() != "" {
			return line.GetRound()
		}
	}
	return ""
}

func newWalletReport(found *edgereelv1.OperatorGetWalletResponse) walletReport {
	w, p := found.GetWallet(), found.GetPosition()
	r := walletReport{
		Schema: 1, Wallet: w.GetWallet(), Currency: w.GetCurrency(), Exponent: w.GetExponent(), BalanceMinor: w.GetBalanceMinor(), ReservedMinor: w.GetReservedMinor(),
		HeldMinor: w.GetHeldMinor(), DebtMinor: w.GetDebtMinor(), WalletSeq: w.GetWalletSeq(), Shard: p.GetShard(), Epoch: p.GetEpoch(), ShardSeq: p.GetShardSeq(),
		ShardHash: p.GetShardHash(), Node: p.GetNode(), Stale: found.GetStale(), Sessions: []sessionReport{}, Blocked: newBlockReport(found.GetBlock()),
		CarryFraction: w.GetCarryFraction(), Seamless: w.GetSeamless(), CasinoDebt: newCasinoDebtReport(found.GetCasinoDebt()),
	}
	for _, s := range w.GetSessions() {
		session := sessionReport{
			Session: s.GetSession(), Game: s.GetGame(), Commitment: s.GetCommitment(), ClientSeed: s.GetClientSeed(),
			NextStep: s.GetNextStep(), Rounds: s.GetRounds(),
		}
		if o := s.GetOpenRound(); o != nil {
			session.OpenRound = &roundReport{
				Round: o.GetRound(), ModuleDigest: o.GetModuleDigest(), Mode: o.GetMode(), StakeMinor: o.GetStakeMinor(),
				WinSoFarMinor: o.GetWinSoFarMinor(), NextActions: o.GetNextActions(), Frozen: o.GetFrozen(), Jackpot: newRoundPrize(o.GetJackpot()),
			}
		}
		r.Sessions = append(r.Sessions, session)
	}
	return r
}

func (r *walletReport) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "wallet\t%s\n", r.Wallet)
	if r.Seamless {
		fmt.Fprintln(table, "balance\tkept by the casino (seamless wallet)")
	} else {
		fmt.Fprintf(table, "balance\t%s\n", amount(r.BalanceMinor, r.Exponent, r.Currency))
	}
	if r.CasinoDebt != nil {
		r.CasinoDebt.addRows(table, r.Exponent, r.Currency)
	}
	fmt.Fprintf(table, "held\t%s\n", amount(r.HeldMinor, r.Exponent, r.Currency))
	if r.CarryFraction != 0 {
		fmt.Fprintf(table, "carry\t%s of a minor unit\n", studio.AmountText(0, r.CarryFraction))
	}
	if r.ReservedMinor != 0 {
		fmt.Fprintf(table, "reserved\t%s, for payments that a restore has undone\n", amount(r.ReservedMinor, r.Exponent, r.Currency))
	}
	if r.DebtMinor != 0 {
		fmt.Fprintf(table, "debt\t%s\n", amount(r.DebtMinor, r.Exponent, r.Currency))
	}
	fmt.Fprintf(table, "sequence\t%d (shard %d at %d, hash %.16s…)\n", r.WalletSeq, r.Shard, r.ShardSeq, r.ShardHash)
	for _, s := range r.Sessions {
		fmt.Fprintf(table, "session\t%s of %s, next step %d, %d rounds\n", s.Session, s.Game, s.NextStep, s.Rounds)
		if s.OpenRound != nil {
			fmt.Fprintf(table, "open round\t%s in mode %s, stake %s, won so far %s\n", s.OpenRound.Round, s.OpenRound.Mode,
				amount(s.OpenRound.StakeMinor, r.Exponent, r.Currency), amount(s.OpenRound.WinSoFarMinor, r.Exponent, r.Currency)+s.OpenRound.Jackpot.suffix(r.Exponent, r.Currency))
		}
	}
	if r.LastRound != "" {
		fmt.Fprintf(table, "last round\t%s\n", r.LastRound)
	}
	if b := r.Blocked; b != nil {
		by := ""
		if b.Person != "" { // an erased player's block names nobody
			by = ", by " + printable(b.Person)
		}
		fmt.Fprintf(table, "blocked\tfrom %s since %s (UTC)%s: %s\n", b.from(), clockTime(b.TimeMS), by, printable(b.Reason))
	}
	if r.Play != nil {
		r.Play.addRows(table)
	}
	if r.Stale {
		fmt.Fprintf(table, "note\tstale: node %s as of this sequence\n", r.Node)
	}
	return table.Flush()
}
