package shardsim

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/edgereel/edgereel/chaos/faults/faultcatalog"
	"github.com/edgereel/edgereel/chaos/sim/plan"
)

// stackName identifies this simulation in plans and in the fault catalogue.
const stackName = string(faultcatalog.Shards)

// Kind and Fault are defined in package plan, because package sim uses them too.
type (
	Kind  = plan.Kind
	Fault = plan.Fault
)

// Kinds of faults. A plan may also use the names that `edgereel-chaos faults` lists.
// Some kinds have a second variant, which Fault.Persisted selects. Despite that
// field's name, the variant need not involve storage.
const (
	// Kill simulates a crash or a power loss and restarts the node with the data that
	// survived.
	Kill Kind = "kill"
	// Absence kills the node and keeps it down for so long that it needs a snapshot to
	// catch up.
	Absence Kind = "absence"
	// Blackout kills every node at once and starts them again one by one.
	Blackout Kind = "blackout"
	// Freeze blocks the node's messages and writes and releases them later, as if its
	// process had been suspended.
	Freeze Kind = "freeze"
	// Partition cuts the node off from the other nodes; clients still reach it.
	Partition Kind = "partition"
	// Mute drops the messages that the node sends. Deaf drops those that it receives.
	Mute Kind = "mute"
	Deaf Kind = "deaf"
	// Bridge splits the cluster into two halves, with one node that reaches both.
	Bridge Kind = "bridge"
	// Slow multiplies the latency of the node's links by ten. Lossy drops, duplicates
	// and reorders many messages between all nodes.
	Slow  Kind = "slow"
	Lossy Kind = "lossy"
	// SlowDisk makes each of the node's writes take longer than an election. HungDisk
	// blocks writes until the fault is healed.
	SlowDisk Kind = "slow disk"
	HungDisk Kind = "hung disk"
	// BadSync fails one of the node's disk writes, checks that the node stops itself,
	// and restarts the node.
	BadSync Kind = "bad sync"
	// FullDisk temporarily exhausts the node's disk space. Rot flips one bit in its
	// files.
	FullDisk Kind = "full disk"
	Rot      Kind = "rot"
	// Skew sets the node's clock an hour ahead or back. Drift makes it run fast.
	Skew  Kind = "skew"
	Drift Kind = "drift"
	// Move transfers leadership. Stop shuts the node down gracefully and restarts it.
	Move Kind = "move"
	Stop Kind = "stop"
	// Quit closes leaders with entries in flight, without transferring leadership.
	Quit Kind = "quit"
	// Snapshot takes a snapshot under load and kills the node meanwhile.
	Snapshot Kind = "snapshot"
	// Truncate isolates the leader until another is elected. While the old leader is
	// truncating its conflicting entries on a slow disk, all nodes are killed.
	Truncate Kind = "truncate"
	// Slander falsely reports to the peers that the node has exited. In the variant
	// selected by Fault.Persisted, the node is also isolated and keeps leading until
	// its lease expires.
	Slander Kind = "slander"
	// OldFolder starts the node on an older copy of its files or, if Fault.Persisted
	// is set, with no files. The cluster must reject the node, which is then removed
	// and added as a new member.
	OldFolder Kind = "old folder"
	// Overtake delays individual RPCs during leader changes, so that later RPCs arrive
	// first. If Fault.Persisted is set, leaders are also killed, frozen and isolated.
	Overtake Kind = "overtake"
	// Busy starves the node of CPU time. If Fault.Persisted is set, it starves all
	// nodes.
	Busy Kind = "busy"
	// RestlessDisk gives each write a random latency.
	RestlessDisk Kind = "restless disk"
	// Tail isolates the leader and makes it append entries that it cannot replicate.
	// The next leader then takes a snapshot that ends within the index range of those
	// entries.
	Tail Kind = "tail"
	// Orphan kills the leader while it sends a snapshot to a lagging voter.
	Orphan Kind = "orphan"
	// Beat delivers a heartbeat ahead of all other messages during a leader change. By
	// default, the new leader's heartbeat reaches the old leader while that node is
	// building a log entry. If Fault.Persisted is set, the old leader's heartbeat
	// reaches a candidate that is writing its new term to disk.
	Beat Kind = "beat"
	// Refuse repeatedly fails replication to a follower while new entries keep
	// arriving.
	Refuse Kind = "refuse"
	// Silent changes the leader while the old leader is still waiting to send a full
	// batch of entries to an unresponsive follower.
	Silent Kind = "silent"
	// Install makes the shard's preferred leader spend half a minute installing a
	// snapshot. If Fault.Persisted is set, a leadership transfer to that node is
	// requested meanwhile.
	Install Kind = "install"
	// Return restarts the nodes one by one and then stalls their CPUs intermittently.
	// This must cause almost no elections.
	Return Kind = "return"
	// Differ makes a follower store altered entries. The follower's replica must
	// detect the divergence and stop. If Fault.Persisted is set, the node then
	// replaces the replica automatically. Otherwise the simulation replaces it as an
	// administrator would.
	Differ Kind = "differ"
	// MoveShard moves the node's replica to a spare host and back. Another fault interrupts
	// the first move or, if Fault.Persisted is set, the second. Fault.KeepUnsynced selects
	// that fault and the step at which it happens.
	MoveShard Kind = "move_shard"
)

// deck returns the kinds of faults that Plan chooses from. Plan shuffles the list and
// uses every element before it shuffles again.
func deck() []Kind {
	return []Kind{
		Kill, Kill, Kill, Freeze, Freeze, Partition, Partition, Mute, Deaf, Bridge, Move, Move, Stop, Blackout, BadSync, BadSync,
		SlowDisk, HungDisk, FullDisk, FullDisk, Rot, Rot, Slow, Lossy, Skew, Drift, Snapshot, Absence, OldFolder, Slander, Truncate,
		Overtake, Overtake, Overtake, Busy, Busy, RestlessDisk, Tail, Tail, Orphan, Install, Differ,
	}
}

// Plan generates random faults from the seed. It adds faults until their durations and
// the pauses between them fill the given total time. Recovery time is not counted. If
// dense is set, the pauses are short.
func Plan(seed uint64, total time.Duration, shards int, dense bool) []Fault {
	least, most := 5*time.Second, 45*time.Second
	if dense {
		least, most = 200*time.Millisecond, 3*time.Second
	}
	rng := rand.New(rand.NewPCG(seed, 2)) //nolint:gosec // not security-sensitive
	var drawn []Fault
	var cards []Kind
	for spent := time.Duration(0); ; {
		if len(cards) == 0 {
			cards = deck()
			rng.Shuffle(len(cards), func(i, j int) { cards[i], cards[j] = cards[j], cards[i] })
			// Moves come last, so that the seeds in package mutants keep their plans.
			cards = append(cards, MoveShard, MoveShard, MoveShard, MoveShard)
		}
		f := Fault{
			Kind: cards[0], Shard: uint32(1 + rng.IntN(shards)), Follower: rng.IntN(6) == 0,
			Pause: between(rng, least, most), Hold: between(rng, 2*time.Second, 9*time.Second),
			Rush: rng.IntN(6) == 0, KeepUnsynced: rng.Int64N(4096), Persisted: rng.IntN(2) == 0,
		}
		if f.Kind == Absence {
			f.Hold, f.Follower = between(rng, time.Minute, 2*time.Minute), rng.IntN(2) == 0
		}
		cards = cards[1:]
		if spent += f.Pause + f.Hold; spent > total {
			return drawn
		}
		drawn = append(drawn, f)
	}
}

// Brief generates the two faults of a short run, in random order. One is an Overtake
// fault, which reorders RPCs and lasts between total/2 and total. The other is of a
// random kind.
func Brief(seed uint64, total time.Duration) []Fault {
	rng := rand.New(rand.NewPCG(seed, 3)) //nolint:gosec // not security-sensitive
	overtaking := Fault{
		Kind: Overtake, Shard: 1, Pause: between(rng, 100*time.Millisecond, time.Second), Hold: between(rng, total/2, total),
		Rush: rng.IntN(2) == 0, KeepUnsynced: rng.Int64N(4096), Persisted: rng.IntN(4) > 0,
	}
	// Use only the faults that can complete within a few seconds.
	cards := slices.DeleteFunc(append(deck(), Beat, Beat, Refuse, MoveShard, MoveShard, MoveShard), func(k Kind) bool {
		return slices.Contains([]Kind{Overtake, Absence, Install, OldFolder, Rot, Differ, Skew, Drift}, k)
	})
	other := Fault{
		Kind: cards[rng.IntN(len(cards))], Shard: 1, Follower: rng.IntN(3) == 0, Pause: between(rng, 0, time.Second),
		Hold: between(rng, 200*time.Millisecond, 4*time.Second), Rush: rng.IntN(2) == 0, KeepUnsynced: rng.Int64N(4096), Persisted: rng.IntN(2) == 0,
	}
	if rng.IntN(2) == 0 {
		return []Fault{overtaking, other}
	}
	return []Fault{other, overtaking}
}

func between(rng *rand.Rand, least, most time.Duration) time.Duration {
	return (least + time.Duration(rng.Int64N(int64(most-least)))).Round(time.Millisecond)
}
