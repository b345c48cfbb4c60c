package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/internal/prizes"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// Parameters of the workload.
const (
	currency   = "EUR"
	stakeMinor = 100
	fundsMinor = 200_000
	// patience is the maximum number of retries of an operation whose outcome is
	// unknown. Each retry reuses the idempotency key and gets a fresh timeout.
	patience = 3
	// shortBudget is the call timeout of the client in the last region. A failover can
	// take longer, so some of that client's operations have an unknown outcome and
	// must be retried.
	shortBudget = 800 * time.Millisecond
)

// workload simulates all users, with one client per region. Players play the games,
// cashiers move money in and out of the players' wallets, and readers read them. Each
// goroutine owns its client handles, and mu guards the fields after it.
type workload struct {
	cluster  *Cluster
	clients  []*client.Client
	recorder *load.Recorder
	operator string
	seats    []load.Seat
	// seamless holds the players whose balances the casino keeps. No cashier serves them.
	seamless   []load.Seat
	think      time.Duration
	seed       uint64
	losesAreas bool
	storm      *atomic.Bool // while set, clients send duplicate requests
	forcedGame *atomic.Pointer[string]
	// displays has the pots that a transfer and a seamless player saw, if jackpots is set.
	jackpots bool
	displays [2][]prizes.Display

	mu      sync.Mutex
	records []history.Record
	calls   []history.Record // only if areas are lost
}

// newWorkload opens a client in every region and funds one wallet per player.
func newWorkload(ctx context.Context, c *Cluster, cfg Config) (*workload, error) {
	w := &workload{cluster: c, losesAreas: cfg.LosesAreas, operator: c.OperatorToken(), think: cfg.Think, seed: cfg.Seed, storm: &c.storm, forcedGame: &c.forcedGame}
	w.recorder = load.NewRecorder(w.record)
	c.visitors.observe = w.recorder.Observe
	var homes []string
	for i, m := range c.Members() {
		if i < c.cfg.Shards {
			homes = append(homes, m.Region)
		}
		at := client.Config{Observe: w.recorder.Observe}
		if i > 0 && i == len(c.Members())-1 {
			at.Budget = shortBudget
		} else if cfg.LosesAreas {
			at.Observe = w.observe
		}
		reach, err := c.Client(ctx, "people-"+m.Region, m.Region, at)
		if err != nil {
			return nil, errors.Join(err, w.close())
		}
		w.clients = append(w.clients, reach)
	}
	for i := 0; cfg.LosesAreas && i < len(homes); i++ {
		homes[i] = continents.AreaRegions[i%c.cfg.Areas][i/c.cfg.Areas]
	}
	var err error
	var name string
	if c.cfg.restoreFrom != nil {
		name = "restored" // the earlier players may have frozen rounds
	}
	w.seats, err = load.OpenSeats(ctx, w.clients[0], w.operator, cfg.Players, load.OpenConfig{
		Currency: currency, HomeRegions: homes, AmountMinor: fundsMinor, TTLSeconds: int64((24 * time.Hour).Seconds()), Name: name,
	})
	if err == nil && c.casino != nil {
		w.seamless, err = c.casino.openSeats(ctx, c, w.clients[0], cfg.SeamlessPlayers, homes)
	}
	if w.jackpots = cfg.Jackpots; err == nil && w.jackpots {
		err = c.offerJackpots(ctx, w.clients[0])
	}
	if err != nil {
		return nil, errors.Join(err, w.close())
	}
	return w, nil
}

func (w *workload) record(r history.Record) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.records = append(w.records, r)
}

// history returns the records sorted by call time. Call it only after work has
// returned.
func (w *workload) history() []history.Record {
	w.recorder.Flush()
	w.mu.Lock()
	defer w.mu.Unlock()
	slices.SortFunc(w.records, func(a, b history.Record) int {
		return cmp.Or(cmp.Compare(a.CallNS, b.CallNS), cmp.Compare(a.Wallet, b.Wallet), cmp.Compare(a.Key, b.Key))
	})
	return w.records
}

func (w *workload) close() error {
	var errs []error
	for _, c := range w.clients {
		errs = append(errs, c.Close())
	}
	return errors.Join(errs...)
}

// work runs the workload until ctx is canceled. It then waits for the calls in
// progress to finish or time out.
func (w *workload) work(ctx context.Context) error {
	calls := context.WithoutCancel(ctx)
	var all sync.WaitGroup
	errs := make([]error, len(w.seats)+len(w.seamless))
	for i, seat := range slices.Concat(w.seats, w.seamless) {
		all.Go(func() {
			g := &testPlayer{w: w, number: i, seat: seat, seamless: i >= len(w.seats), rng: w.random(3, i)}
			g.connect(seat.Token)
			err := g.run(ctx, calls)
			for client.CodeOf(err) == codeRevoked && w.losesAreas {
				g.relaunch(calls)
				err = g.run(ctx, calls)
			}
			if err != nil {
				errs[i] = fmt.Errorf("player %s: %w", seat.Player, err)
			}
		})
	}
	for i, c := range w.clients {
		all.Go(func() {
			(&cashier{w: w, c: c, rng: w.random(4, i), operator: c.Operator(w.operator)}).run(ctx, calls)
		})
		all.Go(func() {
			(&reader{w: w, rng: w.random(5, i), operator: c.Operator(w.operator)}).run(ctx, calls)
		})
	}
	for i, seats := range [][]load.Seat{w.seats, w.seamless} {
		if w.jackpots && len(seats) > 0 {
			player := w.clients[i%len(w.clients)].Player(seats[0].Token, seats[0].Wallet)
			all.Go(func() { w.displays[i] = prizes.Watch(ctx, player, i == 1, w.think) })
		}
	}
	all.Wait()
	return errors.Join(errs...)
}

func (w *workload) random(part uint64, i int) *rand.Rand {
	return rand.New(rand.NewPCG(w.seed, part<<32|uint64(i))) //nolint:gosec // not security-sensitive
}

// pause sleeps for a randomized think time, which is shorter during a Storm.
func (w *workload) pause(ctx context.Context, rng *rand.Rand) {
	think := w.think
	if w.storm.Load() {
		think /= 8
	}
	wait.For(ctx, between(rng, think/2, think*3/2+2*time.Millisecond))
}

// cashier makes deposits and withdrawals and reverses some of the deposits.
type cashier struct {
	w        *workload
	c        *client.Client
	rng      *rand.Rand
	operator *client.Operator
	paid     []payment
}

type payment struct{ wallet, key string }

func (k *cashier) run(ctx, calls context.Context) {
	for payments := 1; ctx.Err() == nil; payments++ {
		if payments%revisitEvery == 0 {
			k.reverseOldest(calls)
		}
		k.w.pause(ctx, k.rng)
		k.w.pause(ctx, k.rng)
		key, err := k.c.NewKey()
		if err != nil {
			continue
		}
		k.settle(calls, k.choose(k.w.seats[k.rng.IntN(len(k.w.seats))].Wallet, key))
	}
}

// choose picks a random cash operation and returns a function that sends it. Calling
// the function again retries the operation.
func (k *cashier) choose(wallet, key string) func(context.Context) error {
	amount := 1 + k.rng.Int64N(2000)
	switch dice := k.rng.IntN(20); {
	case dice < 10:
		k.paid = append(k.paid, payment{wallet, key})
		return func(ctx context.Context) error {
			_, err := k.operator.Deposit(ctx, &edgereelv1.DepositRequest{
				Wallet: wallet, TransactionId: key, AmountMinor: amount, Currency: currency, Reason: "simulation",
			})
			return err
		}
	case dice < 18 || len(k.paid) == 0:
		return func(ctx context.Context) error {
			_, err := k.operator.Withdraw(ctx, &edgereelv1.WithdrawRequest{
				Wallet: wallet, TransactionId: key, AmountMinor: amount, Currency: currency, Reason: "simulation",
			})
			return err
		}
	}
	last := k.paid[len(k.paid)-1]
	k.paid = k.paid[:len(k.paid)-1]
	return func(ctx context.Context) error {
		_, err := k.operator.Reverse(ctx, &edgereelv1.ReverseRequest{
			Wallet: last.wallet, TransactionId: key, OriginalTransactionId: last.key, Reason: "simulation",
		})
		return err
	}
}

// settle runs an operation and retries it while its outcome is unknown.
func (k *cashier) settle(ctx context.Context, do func(context.Context) error) {
	err := do(ctx)
	if k.w.storm.Load() {
		err = do(client.AfterUnknown(ctx))
	}
	for range patience {
		if client.EffectOf(err) != client.Unknown {
			return
		}
		err = do(client.AfterUnknown(ctx))
	}
}

// reader reads wallets while others modify them. If a deposed leader still serves
// reads, the history shows a stale read.
type reader struct {
	w        *workload
	rng      *rand.Rand
	operator *client.Operator
}

func (r *reader) run(ctx, calls context.Context) {
	for ctx.Err() == nil {
		r.w.pause(ctx, r.rng)
		// The result can be ignored here, because the client's load.Recorder adds it
		// to the history, which is checked later.
		_, _ = r.operator.GetWallet(calls, r.w.seats[r.rng.IntN(len(r.w.seats))].Wallet, false)
	}
}
