package trio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/stats"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

// WalletsConfig says what to measure.
type WalletsConfig struct {
	ConsensusConfig
	// Wallets is the final number of wallets in the shard. FewWallets is the number of
	// wallets in the baseline measurement, by default min(100000, Wallets/10).
	Wallets, FewWallets int
}

// WalletsReport holds the measurements for a shard with very many wallets.
type WalletsReport struct {
	Schema  int    `json:"schema"`
	Store   string `json:"store"`
	Wallets int    `json:"wallets"`
	Clients int    `json:"clients"`

	// BytesPerWallet is the live heap that each additional wallet uses on one node,
	// including indexes.
	BytesPerWallet float64 `json:"bytes_per_wallet"`
	// RestartMS is the time from starting a stopped node until it has applied
	// everything that was committed before the start.
	RestartMS float64 `json:"restart_ms"`
	// SnapshotStallMS is the leader's longest pause in applying entries during a
	// snapshot under load, as the median of several snapshots. SteadyPauseMS is the
	// same measurement over an equal interval without a snapshot.
	SnapshotStallMS float64 `json:"snapshot_stall_ms"`
	SteadyPauseMS   float64 `json:"steady_pause_ms"`
	SnapshotMS      float64 `json:"snapshot_ms"` // duration of a snapshot under load

	OpsPerS float64 `json:"ops_per_s"`
	// FewWallets and FewOpsPerS are the baseline: the same load in the same run with
	// fewer wallets.
	FewWallets int     `json:"few_wallets"`
	FewOpsPerS float64 `json:"few_ops_per_s"`
	Ratio      float64 `json:"ratio"`      // ops_per_s over few_ops_per_s
	FillPerS   float64 `json:"fill_per_s"` // wallets opened per second
	Verified   uint64  `json:"verified"`   // acknowledged operations found in the ledger at the end
}

// openers is the number of goroutines that open wallets concurrently.
const openers = 4096

// snapshots is the number of snapshots taken to measure WalletsReport.SnapshotStallMS.
const snapshots = 3

// Wallets measures a shard with very many wallets.
func Wallets(ctx context.Context, cfg WalletsConfig) (_ *WalletsReport, err error) {
	if err := cfg.setDefaults(); err != nil {
		return nil, err
	}
	if cfg.FewWallets == 0 {
		cfg.FewWallets = min(100_000, cfg.Wallets/10)
	}
	if cfg.FewWallets < cfg.Clients || cfg.Wallets <= cfg.FewWallets {
		return nil, errors.New("too few wallets: the baseline needs one per client and must be smaller than the total")
	}
	cfg.Shards = 1
	cfg.Progress("starting three nodes")
	c, err := New(ctx, cfg.ClusterConfig)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	r := &WalletsReport{Schema: 1, Store: c.Store(), Wallets: cfg.Wallets, Clients: cfg.Clients, FewWallets: cfg.FewWallets}
	if err := c.measureWallets(ctx, &cfg, r); err != nil {
		return nil, errors.Join(err, c.Err())
	}
	return r, c.Err()
}

func (c *Cluster) measureWallets(ctx context.Context, cfg *WalletsConfig, r *WalletsReport) error {
	if _, err := c.fill(ctx, cfg, 0, cfg.FewWallets, (*benchClient).open); err != nil {
		return err
	}
	workload := newWorkload(c, cfg)
	few, err := workload.load(ctx, cfg, cfg.FewWallets)
	if err != nil {
		return err
	}
	before := collectedHeap()
	if r.FillPerS, err = c.fill(ctx, cfg, cfg.FewWallets, cfg.Wallets, (*benchClient).open); err != nil {
		return err
	}
	added := float64(collectedHeap()) - float64(before)
	r.BytesPerWallet = added / float64(len(c.nodes)*(cfg.Wallets-cfg.FewWallets))
	many, err := workload.load(ctx, cfg, cfg.Wallets)
	if err != nil {
		return err
	}
	r.FewOpsPerS, r.OpsPerS, r.Ratio = few, many, many/few
	if err := workload.stalls(ctx, cfg, r); err != nil {
		return err
	}
	if r.RestartMS, err = c.restart(ctx, cfg); err != nil {
		return err
	}
	cfg.Progress("verifying the ledger")
	r.Verified = workload.operations()
	return c.verifyWorkload(ctx, workload)
}

// collectedHeap returns the size of the live heap in bytes.
func collectedHeap() uint64 {
	runtime.GC()
	runtime.GC() // frees what finalizers and pools released in the first cycle
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// fill opens the wallets numbered in [from, to) and returns the rate per second.
func (c *Cluster) fill(ctx context.Context, cfg *WalletsConfig, from, to int, open func(*benchClient, context.Context) error) (perS float64, err error) {
	var next, opened atomic.Int64
	next.Store(int64(from))
	opened.Store(int64(from))
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	began := cfg.Now()
	var work sync.WaitGroup
	for range openers {
		work.Go(func() {
			for ctx.Err() == nil {
				n := next.Add(1) - 1
				if n >= int64(to) {
					return
				}
				s := &benchClient{cluster: c, shard: 1, id: walletID(1, uint64(n))}
				if err := open(s, ctx); err != nil {
					cancel(err)
				}
				if done := opened.Add(1); done%int64(max(to/20, 1)) == 0 {
					cfg.Progress(fmt.Sprintf("opened %d of %d wallets", done, to))
				}
			}
		})
	}
	work.Wait()
	if err := context.Cause(ctx); err != nil {
		return 0, fmt.Errorf("open wallets: %w", err)
	}
	return float64(to-from) / cfg.Now().Sub(began).Seconds(), nil
}

// workload is a set of clients that deposit into random wallets, so that the load
// touches all wallets. Each wallet belongs to one client: wallet number w is used by
// clients[w % len(clients)].
type workload struct {
	cluster *Cluster
	clients []*depositor
}

// depositor is one client of a workload. Only its goroutine uses it.
type depositor struct {
	benchClient benchClient
	rand        *rand.Rand
	balances    map[uint64]int64 // expected balance by wallet number
	keys        uint64
}

func newWorkload(c *Cluster, cfg *WalletsConfig) *workload {
	w := &workload{cluster: c}
	for i := range cfg.Clients {
		w.clients = append(w.clients, &depositor{
			benchClient: benchClient{cluster: c, shard: 1, number: uint64(i)},
			rand:        rand.New(rand.NewPCG(1, uint64(i))), //nolint:gosec // not security-sensitive
			balances:    map[uint64]int64{},
		})
	}
	return w
}

// next deposits into a random one of the client's wallets.
func (w *depositor) next(ctx context.Context, clients, wallets int) error {
	mine := (wallets - int(w.benchClient.number) + clients - 1) / clients
	number := w.benchClient.number + uint64(w.rand.IntN(mine))*uint64(clients)
	w.benchClient.id = walletID(1, number)
	w.keys++
	op := &wallet.Deposit{Cash: wallet.Cash{
		Meta: w.benchClient.meta(), Operator: operatorName, Wallet: w.benchClient.id, Currency: currency, AmountMinor: depositMinor,
		TransactionID: fmt.Sprintf("%016x%016x", w.benchClient.number, w.keys),
	}}
	if err := w.benchClient.commit(ctx, op); err != nil {
		return err
	}
	w.balances[number] += depositMinor
	return nil
}

func (w *workload) operations() (n uint64) {
	for _, client := range w.clients {
		n += client.keys
	}
	return n
}

// run starts all clients and returns a function that stops them. Each completed
// operation increments the given counter.
func (w *workload) run(ctx context.Context, wallets int, done *atomic.Uint64) (stop func() error) {
	var over atomic.Bool
	errs := make([]error, len(w.clients))
	var work sync.WaitGroup
	for i, client := range w.clients {
		work.Go(func() {
			defer client.benchClient.rest()
			ctx := context.WithoutCancel(ctx)
			for !over.Load() {
				if errs[i] = client.next(ctx, len(w.clients), wallets); errs[i] != nil {
					return
				}
				done.Add(1)
			}
		})
	}
	return func() error {
		over.Store(true)
		work.Wait()
		return cmp.Or(errs...)
	}
}

// load measures operations per second.
func (w *workload) load(ctx context.Context, cfg *WalletsConfig, wallets int) (float64, error) {
	cfg.Progress(fmt.Sprintf("measuring %d wallets for %s", wallets, cfg.Duration))
	var done atomic.Uint64
	stop := w.run(ctx, wallets, &done)
	wait.For(ctx, cfg.WarmUp)
	began, before := cfg.Now(), done.Load()
	wait.For(ctx, cfg.Duration)
	rate := float64(done.Load()-before) / cfg.Now().Sub(began).Seconds()
	if err := errors.Join(stop(), ctx.Err()); err != nil {
		return 0, err
	}
	if rate == 0 {
		return 0, errors.New("nothing was acknowledged in the measured time: measure for longer")
	}
	return rate, nil
}

// stalls measures how long the leader pauses while it takes snapshots under load.
func (w *workload) stalls(ctx context.Context, cfg *WalletsConfig, r *WalletsReport) (err error) {
	cfg.Progress("taking snapshots under load")
	var done atomic.Uint64
	stop := w.run(ctx, cfg.Wallets, &done)
	defer func() { err = errors.Join(err, stop()) }()
	leader := w.cluster.Group(1)
	applied := func() uint64 { return leader.Status().AppliedIndex }
	var pauses, steady, took []time.Duration
	for range snapshots {
		wait.For(ctx, cfg.WarmUp)
		began := cfg.Now()
		pause, err := longestPause(ctx, cfg.Now, applied, leader.Snapshot)
		if err != nil {
			return err
		}
		length := cfg.Now().Sub(began)
		calm, err := longestPause(ctx, cfg.Now, applied, func() error { wait.For(ctx, length); return ctx.Err() })
		if err != nil {
			return err
		}
		pauses, steady, took = append(pauses, pause), append(steady, calm), append(took, length)
	}
	r.SnapshotStallMS, r.SteadyPauseMS, r.SnapshotMS = middle(pauses), middle(steady), middle(took)
	return nil
}

// longestPause polls a progress counter while fn runs, and returns the longest time
// for which the counter did not change. The number function reads the counter.
func longestPause(ctx context.Context, now func() time.Time, number func() uint64, fn func() error) (time.Duration, error) {
	over := make(chan error, 1)
	go func() { over <- fn() }()
	last, since, longest := number(), now(), time.Duration(0)
	tick := time.NewTicker(100 * time.Microsecond)
	defer tick.Stop()
	for {
		select {
		case err := <-over:
			return longest, err
		case <-tick.C:
		}
		if n := number(); n != last {
			last, since = n, now()
		} else {
			longest = max(longest, now().Sub(since))
		}
		if ctx.Err() != nil {
			return longest, errors.Join(<-over, ctx.Err())
		}
	}
}

// restart restarts a follower and returns how many milliseconds it took to catch up.
func (c *Cluster) restart(ctx context.Context, cfg *WalletsConfig) (float64, error) {
	cfg.Progress("restarting a node")
	leader := c.Group(1)
	at := -1
	for i, r := range c.nodes {
		if r.Group(1) != leader {
			at = i
		}
	}
	if err := c.Stop(at); err != nil {
		return 0, err
	}
	goal := leader.Status().CommitIndex
	began := cfg.Now()
	if err := c.Start(ctx, at); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for c.nodes[at].Group(1).Status().AppliedIndex < goal {
		select {
		case <-ctx.Done():
			return 0, fmt.Errorf("the restarted node did not catch up: %w", ctx.Err())
		case <-tick.C:
		}
	}
	return Milliseconds(cfg.Now().Sub(began)), nil
}

// verifyWorkload checks every wallet that received a deposit, on every replica.
func (c *Cluster) verifyWorkload(ctx context.Context, w *workload) error {
	var seats []*benchClient
	for _, client := range w.clients {
		for number, balance := range client.balances {
			seats = append(seats, &benchClient{shard: 1, id: walletID(1, number), balanceMinor: balance, operations: uint64(balance / depositMinor)})
		}
	}
	return c.verify(ctx, seats)
}

func middle(times []time.Duration) float64 { return Milliseconds(stats.Quantile(sorted(times), 50)) }
