package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/devname"
)

const (
	// playCurrency is the currency of the wallets that the command opens itself.
	playCurrency = "EUR"
	// playFundsMinor limits the balance that a long run starts with, unless the stake is high.
	playFundsMinor = 10_000_000
	playTokenTTL   = 24 * 60 * 60
	// playOpenConcurrency is the number of wallets that are opened at once.
	playOpenConcurrency = 16
	// codeSeamless refuses a deposit, because the casino keeps the balance.
	codeSeamless = "seamless_wallet"
)

// playCommand is `edgereel play`.
type playCommand struct {
	reachFlags
	Game         string        `help:"Id of the game, see edgereel games." required:"" placeholder:"ID"`
	Rounds       int           `help:"Total number of rounds across all players (default ${default})." default:"100" placeholder:"N"`
	Players      int           `help:"Concurrent players. If the cluster file has too few, more wallets are opened and funded (default ${default})." default:"1" placeholder:"P"`
	Mode         string        `help:"Bet mode of the game (default ${default})." default:"base" placeholder:"M"`
	Stake        int64         `help:"Stake of a round in minor units (default ${default})." default:"100" placeholder:"MINOR"`
	LoadSeed     uint64        `help:"Seed for the players' choice of actions (default ${default})." default:"1" placeholder:"N"`
	History      string        `help:"Write one JSON line per operation to FILE, for edgereel ledger verify." placeholder:"FILE" type:"path"`
	Pause        time.Duration `help:"How long a player waits between two rounds." placeholder:"DURATION"`
	KeepSessions bool          `help:"Leave the sessions open, so that their seeds are not revealed."`

	depositedMinor, jackpotMinor atomic.Int64
	currencies                   load.Currencies
}

func (*playCommand) Help() string {
	return `Plays rounds on the nearest healthy node and prints a summary. If that node fails,
the client fails over to another node and retries with the same idempotency keys.
The exit code is 1 if a round was not played or an outcome is still unknown.

The command deposits what its wallets lack, so it runs only in a dev cluster or for a
brand whose jurisdiction is TEST. To check a real brand's cluster, use edgereel doctor.

Examples:
  edgereel play --game comet-spins --rounds 200
  edgereel play --game harbor-lines --rounds 3000 --players 30 --history h.jsonl --json
  edgereel ledger verify --history h.jsonl`
}

// playReport is the --json output of play.
type playReport struct {
	Schema int `json:"schema"`
	load.Result
	// DepositedMinor is the money that the command has created for its players.
	DepositedMinor int64 `json:"deposited_minor"`
	// JackpotMinor is the part of the wins that jackpots have paid.
	JackpotMinor int64 `json:"jackpot_minor,omitempty"`
}

// Run plays the rounds and prints a summary.
func (p *playCommand) Run(ctx context.Context, std *streams) error {
	if p.Rounds < 1 || p.Players < 1 || p.Players > 10_000 {
		return usage("--rounds must be at least 1, and --players between 1 and 10000")
	}
	file, err := clusterfile.Open(p.Cluster)
	if err != nil {
		return err
	}
	if err := admitPlay(ctx, file); err != nil {
		return err
	}
	cfg, err := file.ClientConfig() // like real players, the simulated ones use only the nodes that they are given
	if err != nil {
		return err
	}
	cfg.Budget = timeoutOf(ctx)
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	defer context.AfterFunc(ctx, stop)() // a second signal terminates the process
	defer func() {
		if sum := p.depositedMinor.Load(); sum > 0 && !p.JSON {
			fmt.Fprintf(std.out, "Deposited %s for the test players. It is in the brand's ledger, but no payment provider knows it.\n", p.money(sum))
		}
	}()
	seats, err := p.seats(ctx, file)
	if client.CodeOf(err) == codeSeamless {
		return usage("the casino keeps this operator's balances, so only the %d players in the cluster file can play: lower --players", len(file.Players))
	} else if err != nil {
		return err
	}
	lines, closeHistory, err := createHistory(p.History)
	if err != nil {
		return err
	}
	progress := startProgress(std.err, progressWords{"playing", "played", "rounds"}, p.Rounds, !p.JSON && isTerminal(std.err))
	result, err := load.Run(ctx, load.Config{
		Client: cfg, Seats: seats, Game: p.Game, Mode: p.Mode, StakeMinor: p.Stake, Rounds: p.Rounds, Seed: p.LoadSeed,
		OperatorToken: file.OperatorToken, TopUpMinor: p.fundsMinor(), Currencies: &p.currencies,
		History: lines, Record: p.count, Think: p.Pause, KeepSessions: p.KeepSessions, Progress: progress.add,
	})
	progress.end()
	if result.Steps+result.Unknown > 0 { // only game steps count as changes; opening a session moves no money
		noteChange(ctx)
	}
	if client.CodeOf(err) == codeSeamless {
		err = errors.New("a player's balance at the casino does not cover the stake: deposit there, or lower --stake")
	}
	err = errors.Join(err, closeHistory())
	if p.JSON || result.Steps > 0 || err == nil {
		err = errors.Join(err, p.print(std.out, result))
	}
	switch {
	case err != nil:
		return err
	case result.Unknown > 0:
		return fmt.Errorf("the outcome of %d operations is unknown: check them with `edgereel ledger verify --history`", result.Unknown)
	case result.Rounds < uint64(p.Rounds):
		return fmt.Errorf("stopped after %d of %d rounds; run the command again to continue", result.Rounds, p.Rounds)
	}
	return nil
}

// admitPlay refuses a cluster that the user did not choose, and a real brand. Without an operator
// token nothing can be deposited, so the file's players spend only their own money.
func admitPlay(ctx context.Context, file *clusterfile.File) error {
	if file.OperatorToken == "" || devname.Is(file.Cluster()) {
		return confirmTarget(ctx, file)
	}
	c, err := dial(ctx, file, failingOver(ctx))
	if err != nil {
		return err
	}
	defer c.Close()
	return load.RefuseRealBrand(ctx, c.Client, file.OperatorToken, "log in with its token, or play in `edgereel dev`")
}

// fundsMinor returns the stakes of all rounds, because one player may play them all.
func (p *playCommand) fundsMinor() int64 {
	return p.Stake * min(int64(p.Rounds), max(playFundsMinor/max(p.Stake, 1), 100))
}

func (p *playCommand) count(r history.Record) {
	if r.Effect == history.Applied && r.CostMinor > 0 { // the round's later steps repeat the prize
		p.jackpotMinor.Add(r.PrizeMinor)
	}
	if r.Kind == history.KindDeposit && r.Effect == history.Applied {
		p.depositedMinor.Add(r.AmountMinor)
	}
}

// seats returns the players of the run. It uses those in the cluster file first, and
// opens wallets for the rest.
func (p *playCommand) seats(ctx context.Context, file *clusterfile.File) ([]load.Seat, error) {
	var seats []load.Seat
	for _, player := range file.Players[:min(p.Players, len(file.Players))] {
		seats = append(seats, load.Seat{Player: player.Player, Wallet: player.Wallet, Token: player.Token})
	}
	more := p.Players - len(seats)
	if more == 0 {
		return seats, nil
	}
	if err := needOperator(file); err != nil {
		return nil, err
	}
	c, err := dial(ctx, file, failingOver(ctx))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	open := load.OpenConfig{Currency: playCurrency, AmountMinor: p.fundsMinor(), TTLSeconds: playTokenTTL, Concurrency: playOpenConcurrency}
	open.ToppedUp = func(amountMinor int64) { p.depositedMinor.Add(amountMinor) }
	for _, n := range file.Nodes {
		open.HomeRegions = append(open.HomeRegions, n.Region)
	}
	opened, err := load.OpenSeats(ctx, c.Client, file.OperatorToken, more, open)
	return append(seats, opened...), err
}

func createHistory(path string) (io.Writer, func() error, error) {
	if path == "" {
		return nil, func() error { return nil }, nil
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, nil, fmt.Errorf("open the history: %w", err)
	}
	return file, func() error {
		if err := file.Close(); err != nil {
			return fmt.Errorf("close the history: %w", err)
		}
		return nil
	}, nil
}

// money formats a total, which has a currency only if all the players' wallets share one.
func (p *playCommand) money(minor int64) string {
	if currency, ok := p.currencies.Common(); ok {
		return amount(minor, uint32(currency.Exponent), currency.Code)
	}
	return fmt.Sprintf("%d minor units", minor)
}

func (p *playCommand) print(out io.Writer, r load.Result) error {
	if p.JSON {
		return printJSON(out, playReport{Schema: 1, Result: r, DepositedMinor: p.depositedMinor.Load(), JackpotMinor: p.jackpotMinor.Load()})
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "rounds\t%d in %d steps\n", r.Rounds, r.Steps)
	fmt.Fprintf(table, "operations\t%d acknowledged, %d refused, %d unknown\n", r.Acknowledged, r.Refused, r.Unknown)
	fmt.Fprintf(table, "staked\t%s\n", p.money(r.StakeTotalMinor))
	won := p.money(r.WinTotalMinor)
	if currency, ok := p.currencies.Common(); ok {
		won += roundPrize{PrizeMinor: p.jackpotMinor.Load()}.suffix(uint32(currency.Exponent), currency.Code)
	}
	fmt.Fprintf(table, "won\t%s\n", won)
	fmt.Fprintf(table, "latency\tp50 %.1f ms, p99 %.1f ms\n", r.P50MS, r.P99MS)
	fmt.Fprintf(table, "failovers\t%d\n", r.Failovers)
	fmt.Fprintf(table, "longest gap\t%.0f ms\n", r.LongestGapMS)
	if r.LastRound != "" {
		fmt.Fprintf(table, "last round\t%s\n", r.LastRound)
	}
	return table.Flush()
}
