package shardsim

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/edgereel/edgereel/chaos/plan"
	"github.com/edgereel/edgereel/internal/faultcatalog"
)

// stackName identifies this simulation in plans and in the fault catalogue.
const stackName = string(faultcatalog.Shards)

// Kind and Fault are those of every simulation.
type (
	Kind  = plan.Kind
	Fault = plan.Fault
)

// Kinds of faults.
const (
	// Kill ends the node as the end of its process or its power does, and
	// starts it again on what its disk kept.
	Kill Kind = "kill"
	// Absence is a kill for so long that the node has to install a snapshot.
	Absence Kind = "absence"
	// Blackout kills every node at once and starts them again one by one.
	Blackout Kind = "blackout"
	// Freeze stops what the node sends, hears and writes; all of it goes on
	// later, as after a stop of the process.
	Freeze Kind = "freeze"
	// Partition cuts the node off from the other nodes; clients still reach it.
	Partition Kind = "partition"
	// Mute lets the node hear the others, but not be heard; Deaf is the reverse.
	Mute Kind = "mute"
	Deaf Kind = "deaf"
	// Bridge cuts the nodes into halves that only one node of them all still
	// connects.
	Bridge Kind = "bridge"
	// Slow makes the node's links ten times as long; Lossy loses, repeats and
	// reorders much of what the nodes say.
	Slow  Kind = "slow"
	Lossy Kind = "lossy"
	// SlowDisk makes every write of the node take longer than an election,
	// HungDisk makes it wait until the fault ends.
	SlowDisk Kind = "slow disk"
	HungDisk Kind = "hung disk"
	// BadSync fails one write of the node, which must stop, and starts it again.
	BadSync Kind = "bad sync"
	// FullDisk leaves the node no room for a while, Rot changes one bit of its files.
	FullDisk Kind = "full disk"
	Rot      Kind = "rot"
	// Skew sets the node's clock an hour ahead or back, Drift lets it run fast.
	Skew  Kind = "skew"
	Drift Kind = "drift"
	// Move gives leadership away as planned; Stop ends the node as planned.
	Move Kind = "move"
	Stop Kind = "stop"
	// Quit closes leaders in order with entries in flight: nobody has taken over.
	Quit Kind = "quit"
	// Snapshot takes a snapshot under load and kills the node meanwhile.
	Snapshot Kind = "snapshot"
	// Truncate cuts the leader off, lets its log be cut by the next leader while
	// its disk is slow, and ends all nodes at that moment.
	Truncate Kind = "truncate"
	// Slander lets the others believe that the node's process has ended. With
	// Persisted it is cut off from them at that moment, and goes on to lead for as
	// long as its lease lasts.
	Slander Kind = "slander"
	// OldFolder starts the node on an older copy of its files, or with Persisted
	// on none at all. It must be refused; then it is taken out of the shards and
	// comes back as a new member.
	OldFolder Kind = "old folder"
	// Overtake lets single calls take so long that others overtake them, while
	// leadership moves. With Persisted leaders also die, freeze and are cut off meanwhile.
	Overtake Kind = "overtake"
	// Busy gives the node the processor in turns, with Persisted all nodes.
	Busy Kind = "busy"
	// RestlessDisk lets each write take another time.
	RestlessDisk Kind = "restless disk"
	// Tail cuts the leader off with entries that nobody else has, and lets the next
	// one take a snapshot that ends among them.
	Tail Kind = "tail"
	// Orphan kills the leader while its snapshot is on the way to a voter that was away.
	Orphan Kind = "orphan"
	// Beat lets a heartbeat overtake all else: the next leader's comes while the old one
	// makes an entry, or with Persisted the old one's while the next writes its term.
	Beat Kind = "beat"
	// Refuse lets calls with entries to a follower fail again and again while there are
	// always more; heartbeats get through.
	Refuse Kind = "refuse"
	// Silent lets a full call wait for a follower that is silent, while another voter takes over.
	Silent Kind = "silent"
	// Install lets the shard's home take in a snapshot for half a minute. With
	// Persisted leadership is given away meanwhile.
	Install Kind = "install"
	// Return starts all nodes again, one by one, and makes all processors slow now and then.
	// That moves no leader.
	Return Kind = "return"
	// Differ lets a follower keep other entries than its leader sent. It must find out,
	// stop, and be replaced.
	Differ Kind = "differ"
)

// deck is what a plan is drawn from: every card once before any comes twice.
func deck() []Kind {
	return []Kind{
		Kill, Kill, Kill, Freeze, Freeze, Partition, Partition, Mute, Deaf, Bridge, Move, Move, Stop, Blackout, BadSync, BadSync,
		SlowDisk, HungDisk, FullDisk, FullDisk, Rot, Rot, Slow, Lossy, Skew, Drift, Snapshot, Absence, OldFolder, Slander, Truncate,
		Overtake, Overtake, Overtake, Busy, Busy, RestlessDisk, Tail, Tail, Orphan, Install, Differ,
	}
}

// Plan draws faults that take about the given time in all, their pauses and
// holds together; recovery comes on top. A dense plan leaves little time between
// two faults.
func Plan(seed uint64, total time.Duration, shards int, dense bool) []Fault {
	least, most := 5*time.Second, 45*time.Second
	if dense {
		least, most = 200*time.Millisecond, 3*time.Second
	}
	rng := rand.New(rand.NewPCG(seed, 2)) //nolint:gosec // a plan, no secret
	var drawn []Fault
	var cards []Kind
	for spent := time.Duration(0); ; {
		if len(cards) == 0 {
			cards = deck()
			rng.Shuffle(len(cards), func(i, j int) { cards[i], cards[j] = cards[j], cards[i] })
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

// Brief draws the faults of a short run: calls overtake each other for about the given
// time, with a fault of one node before or behind that.
func Brief(seed uint64, total time.Duration) []Fault {
	rng := rand.New(rand.NewPCG(seed, 3)) //nolint:gosec // a plan, no secret
	overtaking := Fault{
		Kind: Overtake, Shard: 1, Pause: between(rng, 100*time.Millisecond, time.Second), Hold: between(rng, total/2, total),
		Rush: rng.IntN(2) == 0, KeepUnsynced: rng.Int64N(4096), Persisted: rng.IntN(4) > 0,
	}
	// What comes and goes within a second or two needs no long run.
	cards := slices.DeleteFunc(append(deck(), Beat, Beat, Refuse), func(k Kind) bool {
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
