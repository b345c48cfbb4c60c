package shardsim

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/sim/plan"
)

// Config describes a run.
type Config struct {
	// Seed determines the faults, the workload, the network's behavior and the random
	// salts in the ledger's log entries.
	Seed    uint64
	Cluster ClusterConfig
	// Duration is the minimum length of a run whose faults are drawn from the seed.
	// The default is 2 minutes.
	Duration time.Duration
	// Dense shortens the pauses between drawn faults.
	Dense bool
	// Faults are the faults to inject. If nil, they are drawn from the seed.
	Faults []Fault
	// KeepMajority skips the final disaster recovery test, which destroys all nodes
	// but one.
	KeepMajority bool
	// Wallets is the number of active wallets, by default 4. Think is a player's
	// average time between steps, by default one second.
	Wallets int
	Think   time.Duration
	// History receives the clients' history before it is checked. Progress is called
	// after each fault.
	History  func([]history.Record)
	Progress func(Injected)
	// Pulse is called every virtual second, so that a watchdog running in real time
	// can detect a hung simulation.
	Pulse func()

	// quiet is the minimum run time. It is Duration if the faults are generated from
	// the seed, and 0 otherwise. If the faults finish earlier, the workload runs
	// without faults for the remaining time.
	quiet time.Duration
}

func (cfg *Config) setDefaults() {
	cfg.Duration = cmp.Or(cfg.Duration, 2*time.Minute)
	cfg.Wallets = cmp.Or(cfg.Wallets, 4)
	cfg.Think = cmp.Or(cfg.Think, time.Second)
	cfg.Cluster.Seed = cfg.Seed
	cfg.Cluster.setDefaults()
	if cfg.Faults == nil {
		cfg.quiet = cfg.Duration
		cfg.Faults = Plan(cfg.Seed, cfg.Duration, cfg.Cluster.Shards, cfg.Dense)
	}
}

// leastAcknowledged is the percentage of operations that must be acknowledged for a
// run to be conclusive.
const leastAcknowledged = 60

// shownViolations limits the violations that are kept or printed.
const shownViolations = 20

// Result is the outcome of a run.
type Result struct {
	Seed    uint64
	Virtual time.Duration
	Faults  []Injected
	// Attempts counts all requests, including retries. The other fields count each
	// operation once.
	Attempts, Acknowledged, Unknown, Refused, Reads int
	// Looks counts how often a replica's accounts were checked to sum to zero. Records
	// counts the journaled operations. Segments counts the journal segments fetched
	// from peers. Stopped counts the nodes that stopped themselves.
	Looks, Records, Segments, Stopped int
	// Version is the shards' ledger version at the end of the run.
	Version uint8
	// Leaderless is the longest time a shard had no leader while a majority was
	// connected.
	Leaderless time.Duration
	// CaughtUp is the longest time after a fault until all replicas had caught up and
	// all shards responded.
	CaughtUp time.Duration
	// Lost and Repeated count the dropped and duplicated messages.
	Lost, Repeated int
	// Trace is a hash of all sent messages and of each replica's final chain head (see
	// package trace).
	Trace string
	// Violations describes every invariant violation. The run passed if it is empty.
	Violations []string
}

// Run starts a cluster, runs the workload, injects and heals the faults, and checks
// the outcome. It returns an error if the plan is invalid or the simulation could not
// run. Misbehavior of the shards is reported in Result.Violations.
func Run(cfg Config) (result Result, err error) {
	cfg.setDefaults()
	if err := plan.Check(cfg.Faults, stackName, cfg.Cluster.Shards); err != nil {
		return result, fmt.Errorf("check the plan: %w", err)
	}
	began := time.Now()
	result.Seed = cfg.Seed
	defer func() { result.Virtual = time.Since(began) }()
	defer cfg.pulse()()
	c, err := NewCluster(cfg.Cluster)
	if err != nil {
		return result, fmt.Errorf("start the cluster: %w", err)
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	if err := c.Recovered(recoveryLimit); err != nil {
		return result, fmt.Errorf("wait for the first leaders: %w", err)
	}
	people, err := newWorkload(c, cfg)
	if err != nil {
		return result, fmt.Errorf("open wallets: %w", err)
	}
	people.work()
	retire := make(chan struct{})
	watched := make(chan map[uint32]*leaderWatch, 1)
	go func() { watched <- c.watchLeaders(retire) }()
	for i, f := range cfg.Faults {
		c.upgrade(i, len(cfg.Faults))
		injected, err := c.Inject(f)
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
	if err := c.wait(cfg.quiet - time.Since(began)); err != nil {
		result.violation("%v", err)
	}
	result.settle(c)
	close(retire)
	result.checkLeaderless(c, <-watched)
	people.rest()
	if cfg.History != nil {
		cfg.History(people.history())
	}
	result.count(people)
	result.judge(c, people)
	if len(result.Violations) == 0 && !cfg.KeepMajority {
		result.restore(c, people)
	}
	return result, nil
}

// caughtUpWithin is how soon after a fault every replica must have caught up and every
// shard must respond.
const caughtUpWithin = 10 * time.Second

// settle heals all remaining faults and waits for the shards to recover.
func (r *Result) settle(c *Cluster) {
	c.network.heal()
	for _, m := range c.members {
		m.disk.heal()
		if l := c.incarnationOf(m); l != nil {
			l.gate.open()
		}
	}
	healed := time.Now()
	if err := c.Recovered(caughtUpWithin); err != nil && len(r.Violations) == 0 {
		r.violation("in the end: %v", err)
	}
	r.CaughtUp = time.Since(healed)
	for _, f := range r.Faults {
		r.CaughtUp = max(r.CaughtUp, f.Recovery)
	}
	pause(3*time.Second, nil)
}

// pulse calls cfg.Pulse every second until stop is called.
func (cfg *Config) pulse() (stop func()) {
	if cfg.Pulse == nil {
		return func() {}
	}
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for cfg.Pulse(); pause(time.Second, done); {
			cfg.Pulse()
		}
	}()
	return func() {
		close(done)
		<-ended
	}
}

func (r *Result) violation(format string, args ...any) {
	r.Violations = append(r.Violations, fmt.Sprintf(format, args...))
}

// count computes the operation counts from the history.
func (r *Result) count(w *workload) {
	last := map[[3]string]string{}
	for _, at := range w.history() {
		if !at.Mutating() {
			if at.Effect == history.Applied {
				r.Reads++
			}
			continue
		}
		key := [3]string{at.Wallet, at.Kind, at.Key}
		if last[key] != history.Applied {
			last[key] = at.Effect
		}
	}
	for _, effect := range last {
		switch effect {
		case history.Applied:
			r.Acknowledged++
		case history.Unknown:
			r.Unknown++
		default:
			r.Refused++
		}
	}
	r.Attempts = w.attempts
	if all := r.Acknowledged + r.Refused + r.Unknown; 100*r.Acknowledged < leastAcknowledged*all {
		r.violation("only %d of %d operations were acknowledged, so the run is inconclusive", r.Acknowledged, all)
	}
}
