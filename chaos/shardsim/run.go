package shardsim

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/history"
	"github.com/edgereel/edgereel/chaos/plan"
)

// Config describes a run.
type Config struct {
	// Seed decides the faults, the clients, the network's draws and the salts.
	Seed    uint64
	Cluster ClusterConfig
	// Duration is how long a run with drawn faults lasts at least; 0 is two
	// minutes.
	Duration time.Duration
	// Dense leaves little time between two faults.
	Dense bool
	// Faults replace those drawn from the seed.
	Faults []Fault
	// KeepMajority ends the run without the loss of all nodes but one.
	KeepMajority bool
	// Wallets of players; 0 is 4. Think is about how long a player pauses
	// between two steps; 0 is one second.
	Wallets int
	Think   time.Duration
	// History gets what clients saw before it is judged; Progress hears of every
	// fault when it is over.
	History  func([]history.Record)
	Progress func(Injected)
	// Pulse is called every virtual second, for a watchdog outside the bubble.
	Pulse func()

	// quiet is the Duration of drawn faults, which may end a little early.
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

// leastAcknowledged is the share of operations in hundredths below which a run
// was too rough to show anything.
const leastAcknowledged = 60

// shownViolations bounds a report.
const shownViolations = 20

// Result is what a run came to.
type Result struct {
	Seed    uint64
	Virtual time.Duration
	Faults  []Injected
	// Attempts of all operations; a key counts once in the numbers after it.
	Attempts, Acknowledged, Unknown, Refused, Reads int
	// Looks is how often a replica's books were added up, Records how many
	// operations the journals hold, Segments how many pieces of journals
	// replicas fetched, Stopped how many nodes stopped by themselves.
	Looks, Records, Segments, Stopped int
	// Version is the one that the shards followed in the end.
	Version uint8
	// Leaderless is the longest time a shard had no leader while a majority was
	// connected.
	Leaderless time.Duration
	// CaughtUp is the longest time until all replicas had what any had at the end of a
	// fault, and all shards answered.
	CaughtUp time.Duration
	// Messages that were lost or arrived twice.
	Lost, Repeated int
	// Trace is the hash of all messages that set out and of where every replica's
	// chain ended (see package trace).
	Trace string
	// Violations are everything that may not happen; none means that the run
	// passed.
	Violations []string
}

// Run starts a cluster, lets clients use it, makes faults, heals everything and
// judges. It returns an error when the run itself could not be made; what the
// shards did wrong is in the result's Violations.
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
	people, err := newCrowd(c, cfg)
	if err != nil {
		return result, fmt.Errorf("open wallets: %w", err)
	}
	people.work()
	retire := make(chan struct{})
	watched := make(chan map[uint32]*office, 1)
	go func() { watched <- c.watchOffices(retire) }()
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
	result.judgeOffices(c, <-watched)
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

// caughtUpWithin is how soon after a fault every replica has what the others have, and
// its shard answers.
const caughtUpWithin = 10 * time.Second

// settle heals all there is and waits for the shards.
func (r *Result) settle(c *Cluster) {
	c.wires.heal()
	for _, m := range c.members {
		m.disk.heal()
		if l := c.lifeOf(m); l != nil {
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

// pulse beats until the function it returns is called.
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

// LeaderLosses is how often a shard lost its leader to a fault.
func (r *Result) LeaderLosses() int {
	n := 0
	for _, f := range r.Faults {
		n += f.Lost
	}
	return n
}

// Kinds counts the faults.
func (r *Result) Kinds() map[Kind]int {
	kinds := map[Kind]int{}
	for _, f := range r.Faults {
		kinds[f.Fault.Kind]++
	}
	return kinds
}

// count adds up what clients saw.
func (r *Result) count(w *crowd) {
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
		r.violation("only %d of %d operations were acknowledged: the run was too rough to show anything", r.Acknowledged, all)
	}
}

// String is the report of a run.
func (r *Result) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d: %s of virtual time, %d faults, %d leaders lost, %d acknowledged, %d refused, %d unknown, %d reads in %d attempts\n",
		r.Seed, r.Virtual.Round(time.Second), len(r.Faults), r.LeaderLosses(), r.Acknowledged, r.Refused, r.Unknown, r.Reads, r.Attempts)
	fmt.Fprintf(&b, "  faults: %v; nodes that stopped by themselves %d, segments fetched %d, messages lost %d, repeated %d\n",
		r.Kinds(), r.Stopped, r.Segments, r.Lost, r.Repeated)
	fmt.Fprintf(&b, "  %d operations in the journals, books added up %d times, version %d in the end\n", r.Records, r.Looks, r.Version)
	fmt.Fprintf(&b, "  no shard was without a leader for longer than %s while a majority was connected; all replicas had caught up %s after a fault\n",
		r.Leaderless, r.CaughtUp.Round(time.Millisecond))
	for i, v := range r.Violations {
		if i == shownViolations {
			fmt.Fprintf(&b, "  and %d more\n", len(r.Violations)-i)
			break
		}
		fmt.Fprintf(&b, "  VIOLATION %s\n", v)
	}
	return b.String()
}
