// Package load generates a workload of concurrent test players and records its
// history. Each player has their own wallet and plays one step at a time.
//
// Every operation that was started appears in the history, even if the load is
// interrupted. If a step's outcome is unknown, the player retries it with the same
// idempotency key before playing on. Package check evaluates the history.
//
// # Concurrency
//
// Each player runs in a goroutine. Run and RunClients wait for all of them.
package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/stats"
	"github.com/edgereel/edgereel/internal/wait"
)

// Config describes a load.
type Config struct {
	// Client configures the cluster client. Its Observe field is overwritten.
	Client client.Config
	// Seats are the players with their wallets, at least one.
	Seats []Seat
	// Game, Mode and StakeMinor define the bet. Mode defaults to "base".
	Game, Mode string
	StakeMinor int64
	// Rounds is the total number of rounds across all players.
	Rounds int
	// Seed determines the players' actions and client seeds.
	Seed uint64
	// If OperatorToken is set, it is used to deposit TopUpMinor into a wallet that
	// runs out of money. The amount doubles until it pays for the round.
	OperatorToken string
	TopUpMinor    int64
	// Currencies, if not nil, learns the wallets' currencies.
	Currencies *Currencies
	// History, if not nil, receives one line per operation.
	History io.Writer
	// KeepSessions leaves the game sessions open at the end. Their server seeds then
	// stay secret, because a seed is revealed only when its session closes.
	KeepSessions bool
	// Patience is the maximum number of retries of a game step whose outcome is
	// unknown. Each retry gets a fresh timeout. The default is 4.
	Patience int
	// Outlast, if positive, replaces Patience during an outage of the cluster. Players then retry
	// every call that may yet succeed until the load is canceled, and for this long afterwards.
	Outlast time.Duration
	// OutlastCasino lets players bet again for as long as a seamless wallet is unavailable.
	// Otherwise they give up after Patience refusals in a row.
	OutlastCasino bool
	// Think is the pause between two rounds of a player.
	Think time.Duration
	// Stagger spreads the players' starts evenly over one Think, so that they do not play in step.
	Stagger bool
	// Record is called for every finished operation, possibly concurrently.
	Record func(history.Record)
	// Progress is called for every finished round, possibly concurrently.
	Progress func(rounds int)
}

// maxTopUps limits the deposits for one round.
const maxTopUps = 16

// casinoPause is how long a player waits after a bet that the casino's wallet did not confirm.
const casinoPause = time.Second

// Seat is a test player with their wallet and access token.
type Seat struct{ Player, Wallet, Token string }

// Result summarizes a finished load.
type Result struct {
	Rounds uint64 `json:"rounds"` // played to their end
	Steps  uint64 `json:"steps"`
	// Acknowledged, Refused and Unknown count operations that change the
	// ledger: steps, sessions, deposits.
	Acknowledged    uint64 `json:"acknowledged"`
	Refused         uint64 `json:"refused"`
	Unknown         uint64 `json:"unknown"`
	StakeTotalMinor int64  `json:"stake_total_minor"` // debited, cost multipliers included
	WinTotalMinor   int64  `json:"win_total_minor"`
	// P50MS and P99MS are latencies of acknowledged steps, including retries.
	P50MS     float64 `json:"p50_ms"`
	P99MS     float64 `json:"p99_ms"`
	Failovers uint64  `json:"failovers"` // how often a player switched nodes after a failure
	// LongestGapMS is the longest time between two acknowledgements of a player.
	LongestGapMS float64 `json:"longest_gap_ms"`
	// LastRound identifies the round of the last acknowledged step. It can be passed
	// to the `edgereel ledger export-round` command.
	LastRound string `json:"last_round"`
}

// Run plays until all rounds are done, ctx is canceled, or every player has stopped
// with an error. The Result covers everything that was played, even if Run also
// returns an error.
func Run(ctx context.Context, cfg Config) (Result, error) {
	w, err := newWorkload(cfg)
	if err != nil {
		return Result{}, err
	}
	c, err := client.New(ctx, w.cfg.Client)
	if err != nil {
		return Result{}, errors.Join(err, w.close())
	}
	errs := make([]error, len(cfg.Seats))
	var players sync.WaitGroup
	for i, seat := range cfg.Seats {
		players.Go(func() {
			if errs[i] = w.player(i, c).run(ctx); errs[i] != nil {
				errs[i] = fmt.Errorf("player %s: %w", seat.Player, errs[i])
			}
		})
	}
	players.Wait()
	err = errors.Join(errors.Join(errs...), c.Close(), w.close())
	return w.total.result(), err
}

// workload is the state that the players of a load share.
type workload struct {
	cfg      Config
	total    *tally
	recorder *Recorder
	out      *history.Writer
	tickets  atomic.Int64
}

func newWorkload(cfg Config) (*workload, error) {
	if len(cfg.Seats) == 0 || cfg.Rounds < 1 || cfg.Game == "" {
		return nil, errors.New("a load needs a game, at least one player and at least one round")
	}
	cfg.Mode = cmp.Or(cfg.Mode, "base")
	cfg.Patience = cmp.Or(cfg.Patience, 4)
	total := newTally()
	record := total.add
	var out *history.Writer
	if cfg.History != nil {
		out = history.NewWriter(cfg.History)
		record = func(r history.Record) { total.add(r); out.Write(r) }
	}
	if tell := cfg.Record; tell != nil {
		keep := record
		record = func(r history.Record) { keep(r); tell(r) }
	}
	recorder := NewRecorder(record)
	cfg.Currencies = cmp.Or(cfg.Currencies, new(Currencies))
	cfg.Client.Observe = func(call client.Call) {
		cfg.Currencies.observe(call)
		recorder.Observe(call)
	}
	return &workload{cfg: cfg, total: total, recorder: recorder, out: out}, nil
}

func (w *workload) player(number int, c *client.Client) *player {
	p, seat := newPlayer(&w.cfg, number), w.cfg.Seats[number]
	p.c, p.seat, p.handle, p.tickets, p.tally = c, seat, c.Player(seat.Token, seat.Wallet), &w.tickets, w.total
	return p
}

// close completes the history.
func (w *workload) close() error {
	w.recorder.Flush()
	if w.out == nil {
		return nil
	}
	return w.out.Close()
}

// player is the state of one running test player. Only its goroutine uses it.
type player struct {
	cfg     *Config
	number  int
	c       *client.Client
	seat    Seat
	handle  *client.Player
	rng     *rand.Rand
	tickets *atomic.Int64
	tally   *tally
	session *client.Session
	used    sessionUse
	outlast persistence
	// alone is true for a player of RunClients, who calls seated once they have a session.
	alone  bool
	seated func()
}

func newPlayer(cfg *Config, number int) *player {
	return &player{cfg: cfg, number: number, rng: rand.New(rand.NewPCG(cfg.Seed, uint64(number)))} //nolint:gosec // not security-sensitive
}

// run plays until the players together have played the configured number of rounds.
// Canceling ctx does not interrupt a call in progress, so that the history records the
// call's outcome. The client's own timeout still limits the call.
func (p *player) run(ctx context.Context) error {
	if p.cfg.Stagger {
		wait.For(ctx, p.cfg.Think*time.Duration(p.number)/time.Duration(len(p.cfg.Seats)))
	}
	calls := context.WithoutCancel(ctx)
	p.outlast = persistence{ended: ctx.Done(), grace: p.cfg.Outlast}
	err := p.sit(calls)
	for !p.alone && p.outlast.again(calls, err) { // The caller of RunClients waits for all arrivals.
		err = p.sit(calls)
	}
	for began := time.Now(); p.alone && client.EffectOf(err) == client.NotAppliedRetryable && ctx.Err() == nil && time.Since(began) < admissionWait; {
		err = p.sit(calls)
	}
	if err != nil {
		return err
	}
	defer func() { p.tally.player(p.handle.Stats()) }()
	if p.alone {
		p.seated()
	}
	err = p.rounds(ctx)
	if p.cfg.KeepSessions || p.session.Pending() || p.session.OpenRound() != nil {
		return err
	}
	if p.alone {
		// Thousands of sessions that close at once would be an overload of their own.
		wait.For(calls, p.partOfThink())
	}
	return errors.Join(err, p.outlast.retry(calls, func() error {
		_, closed := p.session.Close(calls)
		return closed
	}))
}

// rounds first finishes the round that an earlier run left open, if there is one. It
// then plays new rounds.
func (p *player) rounds(ctx context.Context) error {
	calls := context.WithoutCancel(ctx)
	if err := p.finishRound(calls); err != nil {
		return err
	}
	unavailable := 0
	for ctx.Err() == nil && p.tickets.Add(1) <= int64(p.cfg.Rounds) {
		if err := p.outlast.retry(calls, func() error { return p.leaveFullSession(calls) }); err != nil {
			return err
		}
		if err := p.round(calls); client.CodeOf(err) == client.CodeCasinoUnavailable && client.EffectOf(err) == client.NotApplied {
			if unavailable++; unavailable > p.cfg.Patience && !p.cfg.OutlastCasino {
				return err
			}
			p.tickets.Add(-1)
			wait.For(ctx, casinoPause)
			continue
		} else if err != nil {
			return err
		}
		unavailable = 0
		p.tally.round()
		if p.cfg.Progress != nil {
			p.cfg.Progress(1)
		}
		if p.alone {
			wait.For(ctx, p.cfg.Think/2+p.partOfThink())
		} else if p.cfg.Think > 0 {
			wait.For(ctx, p.cfg.Think)
		}
	}
	return nil
}

// partOfThink returns a random duration of up to Config.Think.
func (p *player) partOfThink() time.Duration {
	return time.Duration(p.rng.Float64() * float64(p.cfg.Think))
}

// round plays one round. It tops up the wallet if the funds are insufficient.
func (p *player) round(ctx context.Context) error {
	bet := client.Bet{Mode: p.cfg.Mode, StakeMinor: p.cfg.StakeMinor}
	err := p.step(ctx, bet)
	for doubled := 0; doubled < maxTopUps && client.CodeOf(err) == "insufficient_funds" && client.EffectOf(err) == client.NotApplied && p.cfg.OperatorToken != ""; doubled++ {
		if err = p.topUp(ctx, p.cfg.TopUpMinor<<doubled); err == nil {
			err = p.step(ctx, bet)
		}
	}
	if err != nil {
		return err
	}
	return p.finishRound(ctx)
}

// finishRound plays an open round to its end, choosing randomly among the offered
// actions.
func (p *player) finishRound(ctx context.Context) error {
	for p.session.OpenRound() != nil {
		if err := frozen(p.session.OpenRound()); err != nil {
			return err
		}
		if err := p.step(ctx, client.Bet{Action: p.choose(p.session.OpenRound().GetNextActions())}); err != nil {
			return err
		}
	}
	return nil
}

func frozen(round *edgereelv1.Round) error {
	if round.GetFrozen() {
		return fmt.Errorf("round %s is frozen after an incident and must be resolved first", round.GetRound())
	}
	return nil
}

func (p *player) choose(mask uint32) uint32 {
	var offered []uint32
	for action := range uint32(32) {
		if mask&(1<<action) != 0 {
			offered = append(offered, action)
		}
	}
	if len(offered) == 0 {
		return 0
	}
	return offered[p.rng.IntN(len(offered))]
}

// step plays one step and retries it as Config.Outlast or Config.Patience allows.
func (p *player) step(ctx context.Context, bet client.Bet) error {
	played, err := p.session.Play(ctx, bet)
	for retries := 0; p.outlast.again(ctx, err) || p.cfg.Outlast <= 0 && p.session.Pending() && retries < p.cfg.Patience; retries++ {
		if p.session.Pending() {
			played, err = p.session.Settle(ctx)
		} else {
			played, err = p.session.Play(ctx, bet)
		}
	}
	if err == nil {
		p.used.add(p.session.ID(), played)
	}
	return err
}

func (p *player) topUp(ctx context.Context, amountMinor int64) error {
	key, err := p.c.NewKey()
	if err != nil {
		return err
	}
	currency := p.cfg.Currencies.codeOf(p.seat.Wallet)
	return p.outlast.retry(ctx, func() error {
		return Deposit(ctx, p.c.Operator(p.cfg.OperatorToken), p.seat.Wallet, key, currency, amountMinor)
	})
}

// tally accumulates a Result from history records. mu guards all fields.
type tally struct {
	mu    sync.Mutex
	sum   Result
	times []time.Duration
	gap   time.Duration
}

func newTally() *tally { return &tally{} }

func (t *tally) add(r history.Record) {
	if !r.Mutating() {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch r.Effect {
	case history.Applied:
		t.sum.Acknowledged++
	case history.Unknown:
		t.sum.Unknown++
	default:
		t.sum.Refused++
	}
	if r.Kind == history.KindPlay && r.Effect == history.Applied {
		t.sum.Steps++
		t.sum.LastRound = r.Round
		t.sum.StakeTotalMinor += r.CostMinor
		t.sum.WinTotalMinor += r.WinMinor
		t.times = append(t.times, time.Duration(r.ReturnNS-r.CallNS))
	}
}

func (t *tally) round() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sum.Rounds++
}

func (t *tally) player(s client.Stats) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sum.Failovers += s.Failovers
	t.gap = max(t.gap, s.LongestGap)
}

func (t *tally) result() Result {
	t.mu.Lock()
	defer t.mu.Unlock()
	slices.Sort(t.times)
	sum := t.sum
	sum.P50MS, sum.P99MS, sum.LongestGapMS = milliseconds(stats.Quantile(t.times, 50)), milliseconds(stats.Quantile(t.times, 99)), milliseconds(t.gap)
	return sum
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
