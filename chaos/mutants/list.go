package mutants

import (
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/chaos/campaign"
	"github.com/edgereel/edgereel/chaos/plan"
	"github.com/edgereel/edgereel/chaos/shardsim"
	"github.com/edgereel/edgereel/chaos/sim"
)

// Mutant is a seeded fault and how it is hunted.
type Mutant struct {
	Name string
	// Does says what the fault is.
	Does string
	// Piece is the simulation that looks for it; where it finds nothing, the next
	// seeds follow until Budget is spent.
	Piece  campaign.Piece
	Budget time.Duration
	// By are the invariants that are meant to find it.
	By []Invariant
}

// Simulations that mutants are hunted with.
var (
	// shards runs three voters with logs of segments and the newest ledger.
	shards = campaign.Piece{Stack: campaign.Shards, Seed: 80, Virtual: 10 * time.Minute}
	// waiting has a call that waits while leadership moves.
	waiting = course(shardsim.Silent, false)
	// beating lets a new leader's heartbeat overtake all else, returning an old one's.
	beating, returning = course(shardsim.Beat, false), course(shardsim.Beat, true)
	// refusing lets a follower's entries fail while there are always more.
	refusing = course(shardsim.Refuse, false)
	// orphaning kills a leader whose snapshot has just come to a voter that gave it up.
	orphaning = course(shardsim.Orphan, false)
	// installing lets a shard's home take in a snapshot while leadership wants to go there.
	installing = course(shardsim.Install, true)
	// tailing leaves a deposed leader with a tail that the next one's snapshot ends in.
	tailing = course(shardsim.Tail, false)
	// restarted starts all nodes again and makes their processors slow.
	restarted = course(shardsim.Return, false)
	// quitting closes leaders with entries in flight.
	quitting = course(shardsim.Quit, false)
	// upgrade begins with the first version of the ledger and ends with the newest,
	// which not every seed reaches in that time.
	upgrade = campaign.Piece{Stack: campaign.Shards, Seed: 24, Virtual: 10 * time.Minute}
	// whole runs nodes with all they have.
	whole = campaign.Piece{Stack: campaign.Whole, Seed: 1, Virtual: time.Minute}
	// far moves a follower to another continent.
	far = campaign.Piece{Stack: campaign.Whole, Seed: 1, Virtual: 30 * time.Second, Faults: []plan.Fault{
		{Kind: sim.Far, Shard: 1, Follower: true, Pause: 5 * time.Second, Hold: 20 * time.Second},
	}}
)

// course is a short run with one fault, which makes the course of events that a mutant needs.
func course(kind plan.Kind, persisted bool) campaign.Piece {
	return campaign.Piece{Stack: campaign.Shards, Seed: 1, Virtual: 8 * time.Second, Faults: []plan.Fault{
		{Kind: kind, Shard: 1, Pause: 500 * time.Millisecond, Hold: 3 * time.Second, KeepUnsynced: 77, Persisted: persisted},
	}}
}

// Budgets of processor time.
const (
	shardsBudget = 30 * time.Second
	wholeBudget  = time.Minute
)

// All lists the mutants in the order of the documentation.
func All() []Mutant {
	return []Mutant{
		{"no-dedupe", "a payment's key is never looked up", shards, shardsBudget, []Invariant{Once}},
		{"snapshot-without-keys", "snapshots leave out which payments were decided", shards, shardsBudget, []Invariant{Once, Equal}},
		{"early-acknowledgement", "entries count as committed before any disk has them", shards, shardsBudget, []Invariant{Durable}},
		{"stale-read", "a read asks whose term it is, not who leads", shards, shardsBudget, []Invariant{Linear}},
		{"lost-tail", "recovery takes the last whole batch of the log for a torn one", shards, shardsBudget, []Invariant{Durable}},
		{"skipped-fsync", "the log is written, but not synced", shards, shardsBudget, []Invariant{Durable}},
		{"local-randomness", "each replica rolls a step's win itself", shards, shardsBudget, []Invariant{Equal}},
		{"local-clock", "each replica takes the time from its own clock", shards, shardsBudget, []Invariant{Equal}},
		{"map-order", "an upgrade numbers names in the order of a map", upgrade, shardsBudget, []Invariant{Equal}},
		{"double-settlement", "a payment whose answer was lost goes to the next leader under a new key", whole, wholeBudget, []Invariant{Once}},
		{"module-swap", "an open round goes on on the game's newest module", shards, shardsBudget, []Invariant{Rounds}},
		{"rounding", "a price that is no whole number is cut off", shards, shardsBudget, []Invariant{Rounds}},
		{"stale-evaluation", "a step is recorded though its state has moved on", shards, shardsBudget, []Invariant{Rounds}},
		{"restore-without-epoch", "a restored cluster goes on in the epoch of the lost one", shards, shardsBudget, []Invariant{Restored}},
		{"leader-round-id", "the leader names a round, not the wallet's counter", shards, shardsBudget, []Invariant{Rounds}},
		{"blind-transfer", "leadership is moved to a voter that takes in a snapshot", installing, shardsBudget, []Invariant{GoesOn}},
		{"mixed-call", "a call that waited for a voter is filled from the next leader's log", waiting, shardsBudget, []Invariant{Logs}},
		{"beside-loop", "heartbeats of a newer term pass beside the loop that owns it", beating, shardsBudget, []Invariant{Logs, Equal, Stays}},
		{"forgotten-term", "a late heartbeat takes a candidate's stored term back", returning, shardsBudget, []Invariant{Stays}},
		{"kept-leader", "a candidate keeps a leader that it has given up", orphaning, shardsBudget, []Invariant{GoesOn}},
		{"deaf-pipeline", "one failed call ends the replication of a follower", refusing, shardsBudget, []Invariant{CaughtUp, Ends}},
		{"ghost-tail", "a replica looks for entries that a snapshot replaced", tailing, shardsBudget, []Invariant{CaughtUp}},
		{"half-lease", "a node that comes back takes its lease from quiet hours alone", restarted, shardsBudget, []Invariant{Calm}},
		{"near-probe", "a member counts as alive only if it answers within 200 ms", far, wholeBudget, []Invariant{Alive}},
		{"blind-comparison", "a replica takes the others' past for its own", shards, shardsBudget, []Invariant{Told}},
		{"gap-at-stop", "a replica that stops leaves entries out and applies later ones", quitting, shardsBudget, []Invariant{Equal}},
	}
}

// Named gives the mutants of these names, all of them for none.
func Named(names []string) ([]Mutant, error) {
	all := All()
	if len(names) == 0 {
		return all, nil
	}
	var chosen []Mutant
	for _, name := range names {
		i := slices.IndexFunc(all, func(m Mutant) bool { return m.Name == name })
		if i < 0 {
			var known []string
			for _, m := range all {
				known = append(known, m.Name)
			}
			return nil, fmt.Errorf("there is no mutant %q; there are %q", name, known)
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}
