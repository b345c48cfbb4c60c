package shardsim

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// Parameters of the workload.
const (
	// patience is how long a client retries an operation before giving up on its
	// outcome.
	patience = 12 * time.Second
	// firstMinor is each wallet's initial balance.
	firstMinor = 5000
)

// seat identifies a test wallet.
type seat struct {
	id       wallet.ID
	shard    uint32
	currency string
}

// workload simulates all clients. Each goroutine owns its client, and mu guards the
// fields after it.
type workload struct {
	c     *Cluster
	seats []seat
	think time.Duration
	seed  uint64
	stop  chan struct{}
	all   sync.WaitGroup
	// extra counts the deposits made by pay. Only Run's goroutine uses it.
	extra int

	mu       sync.Mutex
	records  []history.Record
	attempts int
	wrong    []string
}

// idleWallets is the number of additional wallets that are funded but never used.
const idleWallets = 12

func newWorkload(c *Cluster, cfg Config) (*workload, error) {
	w := &workload{c: c, think: cfg.Think, seed: cfg.Seed, stop: make(chan struct{})}
	opener := w.client(1, 0)
	for i := range cfg.Wallets + idleWallets {
		s := seat{wallet.ID{byte(i + 1), byte(cfg.Seed), 1}, uint32(i%c.cfg.Shards) + 1, currencies[i%len(currencies)]}
		for _, op := range []request{
			{kind: history.KindOpenWallet, key: s.id.String(), task: consensus.Propose(s.id, &wallet.OpenWallet{Operator: operator, Currency: s.currency, Wallet: s.id})},
			opener.cash(s, history.KindDeposit, fmt.Sprintf("first-%d", i), firstMinor),
		} {
			if r := opener.decide(s, op, time.Minute); r.Effect != history.Applied {
				return nil, fmt.Errorf("open wallet %d: %s %s", i, r.Effect, r.Code)
			}
		}
		if i < cfg.Wallets {
			w.seats = append(w.seats, s)
		}
	}
	return w, nil
}

// work starts all clients. They run until w.rest is called.
func (w *workload) work() {
	w.all.Go(func() { (&studio{w.client(1, 1)}).run() })
	w.all.Go(func() { (&redeemer{w.client(20, 0), w.seats[0]}).run() })
	w.all.Go(func() { (&limiter{w.client(45, 0), w.seats[0]}).run() })
	w.all.Go(func() { (&promoter{player{client: w.client(36, 0), seat: w.seats[0], game: games[1]}}).run() })
	for i := range w.c.members {
		for j, writes := range []bool{false, true} {
			w.all.Go(func() {
				(&probe{client: w.client(8, 2*i+j), seat: w.seats[len(w.seats)-1], node: i, writes: writes}).run()
			})
		}
	}
	w.all.Go(func() { (&abandoner{player{client: w.client(51, 0), seat: w.seats[0], game: games[2]}}).run() })
	w.all.Go(func() { (&blocker{w.client(52, 0), w.seats[0].shard}).run() })
	for i, s := range w.seats {
		w.all.Go(func() { (&player{client: w.client(2, i), seat: s, game: games[i%len(games)]}).run() })
		w.all.Go(func() { (&reader{client: w.client(3, i)}).run() })
		// The first wallet is contended: it has three cashiers with short think times.
		for j := range 1 + 2*btoi(i == 0) {
			w.all.Go(func() {
				(&cashier{client: w.client(4+uint64(j), i), seat: s, hot: i == 0, name: fmt.Sprintf("c%d-%d", i, j)}).run()
			})
		}
	}
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (w *workload) rest() {
	close(w.stop)
	w.all.Wait()
}

// history returns the records sorted by call time. Call it only after w.rest has
// stopped the clients.
func (w *workload) history() []history.Record {
	slices.SortFunc(w.records, func(a, b history.Record) int {
		return cmp.Or(cmp.Compare(a.CallNS, b.CallNS), cmp.Compare(a.Wallet, b.Wallet), cmp.Compare(a.Key, b.Key))
	})
	return w.records
}

func (w *workload) client(part uint64, i int) *client {
	rng := rand.New(rand.NewPCG(w.seed, part<<32|uint64(i))) //nolint:gosec // not security-sensitive
	return &client{w: w, rng: rng, target: rng.IntN(len(w.c.members))}
}

// request is one operation with its idempotency key.
type request struct {
	kind, key     string
	amount, stake int64
	session       string
	step          uint64
	task          consensus.Task
}

// client sends operations to the node that it believes to be the leader.
type client struct {
	w      *workload
	rng    *rand.Rand
	target int
}

// think pauses between two operations. It returns false if the workload has been
// stopped.
func (cl *client) think(share float64) bool {
	mean := float64(cl.w.think) * share
	return pause(time.Duration(mean*(0.5+cl.rng.Float64()))+time.Millisecond, cl.w.stop)
}

// decide retries an operation with the same idempotency key until the outcome is final
// or limit expires, and records the outcome.
func (cl *client) decide(s seat, q request, limit time.Duration) history.Record {
	r := history.Record{
		Schema: history.Schema, Wallet: s.id.String(), Kind: q.kind, Key: q.key, AmountMinor: q.amount, StakeMinor: q.stake,
		Session: q.session, Step: q.step, Shard: s.shard, CallNS: time.Now().UnixNano(),
	}
	unknown := false
	for began := time.Now(); ; {
		m := cl.w.c.hosts[cl.target]
		answer, err := cl.w.c.submit(m, s.shard, q.task, time.Duration(80+cl.rng.IntN(1500))*time.Millisecond)
		r.Attempts++
		r.Node = m.name
		var refusal *wallet.Refusal
		var failed *consensus.Error
		switch {
		case err == nil:
			r.Effect = history.Applied
			fill(&r, &answer.Result)
			return cl.record(r)
		case errors.As(err, &refusal) && refusal.Effect == wallet.NotApplied:
			r.Effect, r.Code = history.NotApplied, string(refusal.Code)
			// Despite this rejection, an earlier attempt with an unknown outcome may
			// still commit. The exception is a transaction that has been reversed,
			// because the ledger then rejects every attempt.
			if unknown && refusal.Code != wallet.CodeReversed {
				r.Effect = history.Unknown
			}
			return cl.record(r)
		case errors.As(err, &refusal):
			unknown = unknown || refusal.Effect == wallet.Unknown
			r.Code = string(refusal.Code)
		case !errors.As(err, &failed):
			cl.w.violation("%s of %s at %s failed without an effect: %v", q.kind, q.key, m.name, err)
			unknown = true
		default:
			unknown = unknown || failed.Effect == wallet.Unknown
			r.Code = string(failed.Code)
			cl.redirect(failed.Leader)
		}
		if time.Since(began) > limit {
			break
		}
		pause(time.Duration(30+cl.rng.IntN(200))*time.Millisecond, nil)
	}
	r.Effect = history.NotAppliedRetryable
	if unknown {
		r.Effect = history.Unknown
	}
	return cl.record(r)
}

// redirect chooses the node for the next attempt. If the response named a leader, it
// picks that node three times out of four. Otherwise it picks the next node in order.
func (cl *client) redirect(leader string) {
	cl.target = (cl.target + 1) % len(cl.w.c.members)
	for i, m := range cl.w.c.hosts {
		if m.name == leader && cl.rng.IntN(4) > 0 {
			cl.target = i
		}
	}
}

func (cl *client) record(r history.Record) history.Record {
	r.ReturnNS = time.Now().UnixNano()
	cl.w.mu.Lock()
	defer cl.w.mu.Unlock()
	cl.w.records = append(cl.w.records, r)
	cl.w.attempts += r.Attempts
	return r
}

func (w *workload) violation(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wrong = append(w.wrong, fmt.Sprintf(format, args...))
}

// fill copies a result into a history record.
func fill(r *history.Record, res *wallet.Result) {
	r.Epoch, r.ShardSeq, r.ShardHash, r.WalletSeq = res.Epoch, res.Seq, res.Hash.String(), res.WalletSeq
	r.BalanceMinor, r.CostMinor, r.WinMinor, r.RoundWinMinor, r.RoundOpen = res.BalanceMinor, res.CostMinor, res.WinMinor, res.RoundWinMinor, res.RoundOpen
	r.Incident, r.HasBalance, r.CarryFraction = res.Incident, true, res.Carry.Fraction
	if res.Session != 0 {
		r.Session = wallet.Ref{Wallet: res.Wallet, Number: res.Session}.String()
	}
	if r.Kind != history.KindPlay {
		return
	}
	r.Step, r.Round = res.Step, wallet.Ref{Wallet: res.Wallet, Number: res.Round}.String()
	r.ModuleDigest, r.DrawsDigest = res.Digest.String(), res.DrawsDigest.String()
}
