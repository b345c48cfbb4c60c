package mutants

import (
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/chaos/faults/wintrap"
	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/chaos/sim/campaign"
	"github.com/edgereel/edgereel/chaos/sim/plan"
	"github.com/edgereel/edgereel/chaos/sim/shardsim"
)

// Mutant is a deliberate bug and the simulation that should detect it.
type Mutant struct {
	Name string
	// Does describes the bug.
	Does string
	// Piece is the first simulation to run. If it finds nothing, the following seeds
	// are tried until the CPU time in Budget is spent.
	Piece  campaign.Piece
	Budget time.Duration
	// By lists the invariants that the bug is expected to violate.
	By []Invariant
}

// Simulations that detect the mutants.
var (
	// A shard simulation with three voters, the segment log and the newest ledger
	// version.
	shards = campaign.Piece{Stack: campaign.Shards, Seed: 80, Virtual: 10 * time.Minute}
	// A replication RPC is blocked while leadership moves.
	waiting = singleFault(shardsim.Silent, false)
	// During a leader change, a heartbeat arrives ahead of all other messages. It
	// comes from the new leader in the first simulation and from the old leader in the
	// second.
	beating, returning = singleFault(shardsim.Beat, false), singleFault(shardsim.Beat, true)
	// Replication to a follower fails while new entries keep arriving.
	refusing = singleFault(shardsim.Refuse, false)
	// The leader is killed just as its snapshot reaches a voter that has become a
	// candidate.
	orphaning = singleFault(shardsim.Orphan, false)
	// Leadership is transferred to the preferred leader while that node is installing
	// a snapshot.
	installing = singleFault(shardsim.Install, true)
	// A deposed leader is left with uncommitted entries. The new leader takes a
	// snapshot that ends within the index range of those entries.
	tailing = singleFault(shardsim.Tail, false)
	// All nodes restart, and then their CPUs stall intermittently.
	restarted = singleFault(shardsim.Return, false)
	// Leaders shut down while entries are being replicated.
	quitting = singleFault(shardsim.Quit, false)
	// The cluster upgrades from ledger version 1 to the newest. The seed matters,
	// because with some seeds the upgrade does not finish within the 10 minutes.
	upgrade = campaign.Piece{Stack: campaign.Shards, Seed: 24, Virtual: 10 * time.Minute}
	// A simulation of complete nodes.
	whole = campaign.Piece{Stack: campaign.Whole, Seed: 1, Virtual: time.Minute}
	// The seed adds seamless players. Their leader dies after the casino has booked a bet, and
	// before it has booked a win.
	seamless = campaign.Piece{Stack: campaign.Whole, Seed: 40, Virtual: time.Minute, Faults: slices.Repeat([]plan.Fault{
		{Kind: sim.Kill, Shard: 1, Pause: 30 * time.Second, Hold: 10 * time.Second, KeepUnsynced: 1},
		{Kind: sim.Kill, Shard: 1, Pause: 30 * time.Second, Hold: 10 * time.Second, KeepUnsynced: 2},
	}, 2)}
	// A follower has the network latency of a node on another continent.
	far = campaign.Piece{Stack: campaign.Whole, Seed: 1, Virtual: 30 * time.Second, Faults: []plan.Fault{
		{Kind: sim.Far, Shard: 1, Follower: true, Pause: 5 * time.Second, Hold: 20 * time.Second},
	}}
)

// singleFault returns a short simulation with one fault, chosen to trigger a specific
// mutant.
func singleFault(kind plan.Kind, persisted bool) campaign.Piece {
	return campaign.Piece{Stack: campaign.Shards, Seed: 1, Virtual: 8 * time.Second, Faults: []plan.Fault{
		{Kind: kind, Shard: 1, Pause: 500 * time.Millisecond, Hold: 3 * time.Second, KeepUnsynced: 77, Persisted: persisted},
	}}
}

// interruptedMove returns a simulation in which the leader dies while a follower's replica
// moves. The low two bits select the move's configuration entry, and the others select the
// replicas that miss it.
func interruptedMove(bits int64) campaign.Piece {
	p := singleFault(shardsim.MoveShard, false)
	p.Faults[0].Follower, p.Faults[0].KeepUnsynced = true, bits
	return p
}

// interruptedWins returns a simulation of two shards in which a leader dies three times at one
// step of a jackpot win. The victim is 0 for a shard's leader and 1 for the registry's.
func interruptedWins(step string, victim int) campaign.Piece {
	selector := slices.Index(wintrap.Steps(), step) + victim*len(wintrap.Steps())
	return campaign.Piece{Stack: campaign.Whole, Seed: 1, Virtual: time.Minute, Faults: slices.Repeat([]plan.Fault{
		{Kind: sim.KillAtWin, Shard: 1, Pause: 15 * time.Second, Hold: 15 * time.Second, KeepUnsynced: int64(selector)},
	}, 3)}
}

// CPU time budgets.
const (
	shardsBudget = 30 * time.Second
	wholeBudget  = time.Minute
)

// All returns every mutant, in a fixed order.
func All() []Mutant {
	return []Mutant{
		{"no-dedupe", "a payment's idempotency key is never looked up", shards, shardsBudget, []Invariant{Once}},
		{"snapshot-without-keys", "snapshots omit the idempotency keys of committed payments", shards, shardsBudget, []Invariant{Once, Equal}},
		{"early-acknowledgement", "entries count as committed before any disk has them", shards, shardsBudget, []Invariant{Durable}},
		{"stale-read", "a read checks the term but does not confirm leadership", shards, shardsBudget, []Invariant{Linear}},
		{"lost-tail", "recovery discards the last complete log batch as torn", shards, shardsBudget, []Invariant{Durable}},
		{"skipped-fsync", "the log is written, but not synced", shards, shardsBudget, []Invariant{Durable}},
		{"local-randomness", "each replica rolls a step's win itself", shards, shardsBudget, []Invariant{Equal}},
		{"local-clock", "each replica takes the time from its own clock", shards, shardsBudget, []Invariant{Equal}},
		{"map-order", "an upgrade numbers names in map iteration order", upgrade, shardsBudget, []Invariant{Equal}},
		{"double-settlement", "a payment whose response was lost is retried with a new idempotency key", whole, wholeBudget, []Invariant{Once}},
		{"module-swap", "an open round continues on the game's newest module", shards, shardsBudget, []Invariant{Rounds}},
		{"lost-fraction", "the fraction of a win never reaches the wallet", shards, shardsBudget, []Invariant{Rounds}},
		{"rounding", "a fractional price is truncated", shards, shardsBudget, []Invariant{Rounds}},
		{"stale-evaluation", "a step is recorded although the state changed after its evaluation", shards, shardsBudget, []Invariant{Rounds}},
		{"restore-without-epoch", "a restored cluster reuses the epoch of the lost cluster", shards, shardsBudget, []Invariant{Restored}},
		{"leader-round-id", "round IDs come from the leader instead of the wallet's counter", shards, shardsBudget, []Invariant{Rounds}},
		{"blind-transfer", "leadership is transferred to a voter that is installing a snapshot", installing, shardsBudget, []Invariant{GoesOn}},
		{"mixed-call", "a delayed RPC is filled with entries from the next leader's log", waiting, shardsBudget, []Invariant{Logs}},
		{"beside-loop", "heartbeats of a newer term bypass Raft's main loop", beating, shardsBudget, []Invariant{Logs, Equal, Stays}},
		{"forgotten-term", "a late heartbeat lowers a candidate's stored term", returning, shardsBudget, []Invariant{Stays}},
		{"kept-leader", "a candidate does not forget its former leader", orphaning, shardsBudget, []Invariant{GoesOn}},
		{"deaf-pipeline", "one failed RPC stops replication to a follower", refusing, shardsBudget, []Invariant{CaughtUp, Ends}},
		{"ghost-tail", "a replica looks for entries that a snapshot replaced", tailing, shardsBudget, []Invariant{CaughtUp}},
		{"half-lease", "a restarted node derives its lease only from latencies measured while idle", restarted, shardsBudget, []Invariant{Calm}},
		{"near-probe", "a member counts as alive only if it answers within 200 ms", far, wholeBudget, []Invariant{Alive}},
		{"blind-comparison", "a replica assumes that its history matches the other replicas'", shards, shardsBudget, []Invariant{Told}},
		{"gap-at-stop", "a stopping replica skips entries and applies later ones", quitting, shardsBudget, []Invariant{Equal}},
		{"early-promotion", "a moved replica gets its vote before it has the log", interruptedMove(0b010_00), shardsBudget, []Invariant{GoesOn}},
		{"unknown-voter", "a voter rejects a candidate whose promotion it has missed", interruptedMove(0b100_01), shardsBudget, []Invariant{GoesOn}},
		{"early-demotion", "a voter learns of its demotion before that is committed", interruptedMove(0b110_10), shardsBudget, []Invariant{GoesOn}},
		{"early-bet", "a bet is sent before its intent is committed", seamless, wholeBudget, []Invariant{Casino}},
		{"play-after-cancellation", "a round is played although its bet was cancelled", seamless, wholeBudget, []Invariant{Casino}},
		{"bet-id-from-step", "a bet's id comes from the step number, so a retry reuses it", seamless, wholeBudget, []Invariant{Casino}},
		{"dropped-win", "a new leader takes the wins that it finds as delivered", seamless, wholeBudget, []Invariant{Casino}},
		{"pot-paid-twice", "a retried claim also gets what has gone into the next pot", interruptedWins(wintrap.Awarded, 0), wholeBudget, []Invariant{PaidOnce}},
		{"lost-contribution", "a registry leader that took over reads contributions without adding them", interruptedWins(wintrap.Polled, 1), wholeBudget, []Invariant{Funded}},
		{"withheld-pot", "the registry decides a capped pot as if it had grown half as much", interruptedWins(wintrap.Polled, 0), wholeBudget, []Invariant{Drops}},
		{"redrawn-hit", "a new leader draws an uncommitted jackpot hit again from another seed", interruptedWins(wintrap.Drawn, 0), wholeBudget, []Invariant{Drawn}},
	}
}

// Named returns the mutants with the given names, or all mutants if names is empty.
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
			return nil, fmt.Errorf("there is no mutant %q; valid names: %q", name, known)
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}
