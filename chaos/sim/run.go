package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/internal/prizes"
	"github.com/edgereel/edgereel/chaos/internal/undone"
	"github.com/edgereel/edgereel/chaos/sim/plan"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

// leastAcknowledged is the percentage of operations that must be acknowledged for a
// run to be conclusive.
const leastAcknowledged = 60

// Config describes a run.
type Config struct {
	Cluster ClusterConfig
	// Seed determines the faults and the workload. It overrides Cluster.Seed.
	Seed uint64
	// Duration is the minimum length of a run whose faults are drawn from the seed.
	// The default is 2 minutes.
	Duration time.Duration
	// Faults are injected in order. If Faults is nil, they are generated from the
	// seed. Rest is the average pause between generated faults, by default 2.5 s.
	Faults []Fault
	Rest   time.Duration
	// Players is the number of concurrent players, by default 6. Think is their
	// average time between steps, by default 400 ms.
	Players int
	Think   time.Duration
	// SeamlessPlayers is the number of further players, whose balances a casino keeps. Its wallet
	// drops, delays, repeats and garbles calls.
	SeamlessPlayers int
	// Jackpots gives each brand a pool that is won often. KillAtWin and UnevenRestore imply it.
	Jackpots bool
	// LosesAreas ends the drawn faults with two of the kind LoseArea, which implies it. It adds a
	// backup, and seats the players in all areas in turn.
	LosesAreas bool
	// History receives the clients' history before it is checked. A test may modify it
	// to verify that the checks notice.
	History func([]history.Record)
	// Progress is called after each fault.
	Progress func(Injected)
	// Pulse is called once per simulated second (see Watchdog).
	Pulse func()

	// quiet is the minimum run time. It is Duration if the faults are generated from
	// the seed, and 0 otherwise. If the faults finish earlier, the workload runs
	// without faults for the remaining time.
	quiet time.Duration
}

// Result is the outcome of a run.
type Result struct {
	Seed    uint64
	Virtual time.Duration
	Faults  []Injected
	// Acknowledged, Refused and Unknown count write operations; retries of an
	// operation count once. Reads counts acknowledged reads.
	Acknowledged, Refused, Unknown, Reads int
	// Incidents counts the game steps in which the game module failed.
	Incidents int
	// Stopped is how many nodes stopped by themselves because of their disk, and
	// were started again.
	Stopped int
	// CasinoRounds and CasinoRefunds count what the seamless players' casino has booked, and
	// CasinoKills the kills that hit one of the CasinoSteps.
	CasinoRounds, CasinoRefunds, CasinoKills int
	// Prizes is nil without jackpots. Restored has a result for each UnevenRestore.
	Prizes   *prizes.Tally
	Restored []Result
	// LongestGap is the longest a player waited for an acknowledgement.
	LongestGap time.Duration
	// Verdict is the ledger verification report, or nil if verification could not run.
	Verdict *verify.Report
	// Trace is a hash of all delivered packets and of each replica's final chain head
	// (see package trace).
	Trace string
	// Violations describes every invariant violation. The run passed if it is empty.
	Violations []string

	cuts   []*backupDir
	losses []undone.Loss
}

// Run starts a cluster, runs the workload, injects and heals the faults, and checks
// the outcome. It returns an error if the plan is invalid or the simulation could not
// run. Misbehavior of the cluster is reported in Result.Violations.
func Run(ctx context.Context, cfg Config) (Result, error) {
	cfg.setDefaults()
	defer cfg.pulse(ctx)()
	result, err := run(ctx, cfg)
	if err == nil && len(result.Violations) == 0 {
		for _, cut := range result.cuts {
			result.runRestored(ctx, cfg, cut)
		}
	}
	return result, err
}

func run(ctx context.Context, cfg Config) (result Result, err error) {
	if err := cmp.Or(plan.Check(cfg.Faults, stackName, cfg.Cluster.Shards), cfg.CheckLosses()); err != nil {
		return result, fmt.Errorf("check the plan: %w", err)
	}
	began := time.Now()
	result.Seed = cfg.Seed
	defer func() { result.Virtual = time.Since(began) }()
	c, err := NewCluster(ctx, cfg.Cluster)
	if err != nil {
		return result, fmt.Errorf("start the cluster: %w", err)
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	if err := c.Recovered(ctx, c.limit()); err != nil {
		return result, fmt.Errorf("wait for the first leaders: %w", err)
	}
	people, err := newWorkload(ctx, c, cfg)
	if err != nil {
		return result, fmt.Errorf("open wallets: %w", err)
	}
	defer func() { err = errors.Join(err, people.close()) }()

	if cfg.Cluster.restoreFrom != nil {
		cfg.quiet = time.Since(began) + restoredSteps*cfg.Think
	}
	working, rest := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() { done <- people.work(working) }()
	for _, f := range cfg.Faults {
		injected, err := c.Inject(ctx, f)
		result.Faults = append(result.Faults, injected)
		if err != nil {
			result.violation("%v", err)
			cfg.quiet = 0
			break
		}
		if cfg.Progress != nil {
			cfg.Progress(injected)
		}
	}
	if cfg.LosesAreas {
		wait.For(ctx, returnLimit)
	}
	wait.For(ctx, max(3*time.Second, cfg.quiet-time.Since(began)))
	rest()
	if err := <-done; err != nil {
		result.violation("%v", err)
	}
	result.Stopped, result.CasinoKills, result.cuts = c.stopped, c.casinoKills, c.cuts
	records := people.history()
	if cfg.History != nil {
		cfg.History(records)
	}
	result.count(records)
	result.waits(records)
	result.checkPlayContinued(records)
	records = result.judgeLosses(people, records)
	result.checkReversals(records)
	result.judge(ctx, c, people, records)
	return result, nil
}

func (cfg *Config) setDefaults() {
	cfg.Duration = cmp.Or(cfg.Duration, 2*time.Minute)
	cfg.Rest = cmp.Or(cfg.Rest, usualRest)
	cfg.Players = cmp.Or(cfg.Players, 6)
	cfg.Think = cmp.Or(cfg.Think, 400*time.Millisecond)
	cfg.Cluster.Seed, cfg.Cluster.seamless = cfg.Seed, cfg.SeamlessPlayers > 0
	has := func(kind Kind) bool {
		return slices.ContainsFunc(cfg.Faults, func(f Fault) bool { return f.Kind == kind })
	}
	cfg.Jackpots, cfg.Cluster.backedUp = cfg.Jackpots || has(KillAtWin) || has(UnevenRestore), has(UnevenRestore)
	cfg.Cluster.setDefaults()
	if cfg.Faults == nil {
		cfg.quiet = cfg.Duration
		cfg.Faults = Plan(cfg.Seed, cfg.Duration, cfg.Cluster.Shards, cfg.Rest, cfg.Cluster.Heartbeat)
		if cfg.LosesAreas {
			earlier := Plan(cfg.Seed, cfg.Duration-lossesTake, cfg.Cluster.Shards, cfg.Rest, cfg.Cluster.Heartbeat)
			cfg.Faults = append(earlier, planLosses(cfg.Seed, cfg.Cluster.Shards)...)
		}
	}
	cfg.LosesAreas = cfg.LosesAreas || has(LoseArea)
	cfg.Cluster.briefBackup = has(Skew) || has(Drift) || cfg.LosesAreas
}

// pulse calls cfg.Pulse every second until stop is called.
func (cfg *Config) pulse(ctx context.Context) (stop func()) {
	if cfg.Pulse == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var beating sync.WaitGroup
	beating.Go(func() {
		for ctx.Err() == nil {
			cfg.Pulse()
			wait.For(ctx, time.Second)
		}
	})
	return func() {
		cancel()
		beating.Wait()
	}
}

func (r *Result) violation(format string, args ...any) {
	r.Violations = append(r.Violations, fmt.Sprintf(format, args...))
}

// count computes the operation counts from the history.
func (r *Result) count(records []history.Record) {
	for i := range records {
		at := &records[i]
		if at.Incident != "" {
			r.Incidents++
		}
		switch {
		case !at.Mutating() && at.Effect == history.Applied:
			r.Reads++
		case !at.Mutating(), at.Code == string(wallet.CodeCasinoUnavailable): // the casino's faults cause those
		case at.Effect == history.Applied:
			r.Acknowledged++
		case at.Effect == history.Unknown:
			r.Unknown++
		default:
			r.Refused++
		}
	}
	if all := r.Acknowledged + r.Refused + r.Unknown; 100*r.Acknowledged < leastAcknowledged*all {
		r.violation("only %d of %d operations were acknowledged, so the run is inconclusive", r.Acknowledged, all)
	}
}

// judge waits for the replicas to converge and verifies the ledger on every node.
func (r *Result) judge(ctx context.Context, c *Cluster, people *workload, records []history.Record) {
	asker := people.clients[0]
	var names []string
	for _, m := range c.Members() {
		names = append(names, m.Name)
	}
	if people.jackpots || c.visitors.token != "" {
		prizes.AwaitIdle(ctx, asker, names, c.OperatorToken())
	}
	if c.casino != nil {
		r.drainOutboxes(ctx, c, asker)
	}
	if err := c.Level(ctx, c.limit()); err != nil {
		r.violation("the replicas did not converge: %v", err)
	}
	r.Trace = c.Trace()
	played, err := modules()
	if err != nil {
		r.violation("%v", err)
	}
	report, err := verify.Ledger(ctx, verify.Config{
		Client: asker, Nodes: names, Token: c.OperatorToken(), History: records, Complete: true, Refusals: true, Modules: played,
	})
	if err != nil {
		r.violation("the ledger could not be verified: %v", err)
		return
	}
	r.Verdict = report
	r.clocks(ctx, c, asker, report)
	var nodes []verify.Node
	for _, name := range names {
		node, err := asker.Node(name, c.OperatorToken())
		if err != nil {
			r.violation("%v", err)
			return
		}
		nodes = append(nodes, node)
	}
	if c.casino != nil {
		r.compareCasino(ctx, c, people, nodes, records)
	}
	if people.jackpots {
		r.countPrizes(ctx, c, people, nodes, records)
	}
	for _, name := range report.Unreachable {
		r.violation("%s was unreachable", name)
	}
	for _, s := range report.Shards {
		if !s.HashEqual || s.SumMinor != 0 || s.Replicas != c.groupSize() {
			r.violation("shard %d at %d: %d replicas, hashes equal: %v, sum %d", s.Shard, s.ShardSeq, s.Replicas, s.HashEqual, s.SumMinor)
		}
	}
	for _, p := range report.Problems {
		r.violation("%s", p)
	}
	if !report.OK && len(r.Violations) == 0 {
		r.violation("the verdict is not ok")
	}
	if report.Replayed == 0 {
		r.violation("no outcome was replayed")
	}
}

// clockSlack is how far the timestamps in a shard's ledger may be ahead of the true
// time, even if one node's clock is far off.
const clockSlack = 5 * time.Second

// clocks checks the timestamp of each shard's last operation.
func (r *Result) clocks(ctx context.Context, c *Cluster, asker *client.Client, report *verify.Report) {
	for _, s := range report.Shards {
		node, err := asker.Node(c.members[int(s.Shard-1)%len(c.members)].Name, c.OperatorToken()) // in the shard's home
		if err != nil {
			r.violation("%v", err)
			return
		}
		err = node.ReadJournal(ctx, s.Shard, s.ShardSeq, s.ShardSeq, func(entry *edgereelv1.JournalEntry) error {
			result, err := wallet.DecodeResult(entry.GetResult())
			if err != nil {
				return err
			}
			if ahead := time.Duration(result.TimeMS-time.Now().UnixMilli()) * time.Millisecond; ahead > clockSlack {
				r.violation("the time of shard %d is %s ahead", s.Shard, ahead)
			}
			return nil
		})
		if err != nil {
			r.violation("the last operation of shard %d cannot be read: %v", s.Shard, err)
		}
	}
}
