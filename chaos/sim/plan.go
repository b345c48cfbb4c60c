package sim

import (
	"math/rand/v2"
	"time"

	"github.com/edgereel/edgereel/chaos/plan"
	"github.com/edgereel/edgereel/internal/faultcatalog"
)

// stackName identifies this simulation in plans and in the fault catalogue.
const stackName = string(faultcatalog.Whole)

// Kind and Fault are those of every simulation.
type (
	Kind  = plan.Kind
	Fault = plan.Fault
)

// Kinds of faults.
const (
	// Kill ends the node as a loss of its power does, and starts it again on what
	// its disk kept.
	Kill Kind = "kill"
	// CrashLoop kills the node again and again soon after its start.
	CrashLoop Kind = "crash loop"
	// Absence is a kill for so long that the node has to install a snapshot.
	Absence Kind = "absence"
	// Blackout kills every node at once and starts them again one by one.
	Blackout Kind = "blackout"
	// Stop ends the node as planned, and starts it again.
	Stop Kind = "stop"
	// Move gives leadership away as planned, and again.
	Move Kind = "move"
	// Freeze is a black hole around the node, both ways, for players too; the
	// node goes on and does not know.
	Freeze Kind = "freeze"
	// Partition cuts the node off from the other nodes; players still reach it.
	Partition Kind = "partition"
	// Mute lets the node hear the others, but not be heard; Deaf is the reverse.
	Mute Kind = "mute"
	Deaf Kind = "deaf"
	// DeadForwarder breaks the forwarder in front of the node, which can still call the
	// others. The forwarder refuses packets, or with Persisted drops them silently.
	DeadForwarder Kind = "dead_forwarder"
	// Bridge cuts the node off from one other, so that only a third reaches both.
	Bridge Kind = "bridge"
	// Flap cuts the node off and lets it back several times a second.
	Flap Kind = "flap"
	// Swizzle cuts one node after the other off, and lets them back in another
	// order.
	Swizzle Kind = "swizzle"
	// Slow makes the node's links ten times as long, and lossy; Lossy loses,
	// repeats, reorders and damages packets between all nodes.
	Slow  Kind = "slow"
	Lossy Kind = "lossy"
	// SlowDisk makes every write of the node take longer than an election should,
	// HungDisk makes it wait until the fault ends.
	SlowDisk Kind = "slow disk"
	HungDisk Kind = "hung disk"
	// BadSync fails one write of the node, which must stop, and starts it again.
	BadSync Kind = "bad sync"
	// OldFolder starts the node on an older copy of its files, or on none. It must
	// be refused; then it is taken out and comes back as a new member.
	OldFolder Kind = "old folder"
	// Skew sets the node's clock an hour ahead or back, Drift lets it run fast.
	Skew  Kind = "skew"
	Drift Kind = "drift"
	// Expiry lets the node's certificate end while it is in use, and then gives it
	// a new one.
	Expiry Kind = "expiry"
	// Storm makes everybody repeat what they do, at once and by every way in.
	Storm Kind = "storm"
	// Trap and Runaway have everybody play a game whose module traps, or never
	// ends, on a big win.
	Trap    Kind = "trap"
	Runaway Kind = "runaway"
	// Swap makes another build of a game live while its rounds are open, and takes
	// it back.
	Swap Kind = "swap"
	// Far puts 400 ms between the node and the others, and nobody may be taken for lost.
	// It is never drawn: it needs the nodes' own timers and a cluster at rest.
	Far Kind = "far"
	// Rewind kills every node and starts all of them on the files of an earlier
	// moment: what was acknowledged since is lost. No cluster survives it; it
	// is there to see whether the verdict does see it, and never drawn.
	Rewind Kind = "rewind"
)

// usualRest is the pause between two faults, on average.
const usualRest = 2500 * time.Millisecond

// cards are what a plan is drawn from.
func cards() []Kind {
	return []Kind{
		Kill, Kill, Kill, Freeze, Freeze, Partition, Partition, Stop, Move, Blackout, Mute, Deaf, Bridge, Flap, Swizzle, Slow, Lossy,
		CrashLoop, Absence, SlowDisk, HungDisk, BadSync, OldFolder, Skew, Drift, Expiry, Storm, Trap, Runaway, Swap, DeadForwarder,
	}
}

// Plan draws faults that take about the given time in all, their pauses and
// holds together; recovery comes on top. rest is the pause between two, on
// average, and patience is added to every hold. Every kind comes before any comes again, except those that are in the
// cards more than once, and a kill is first.
func Plan(seed uint64, total time.Duration, shards int, rest, patience time.Duration) []Fault {
	rng := rand.New(rand.NewPCG(seed, 2)) //nolint:gosec // a plan, no secret
	var drawn []Fault
	deck := []Kind{Kill}
	for spent := time.Duration(0); ; {
		if len(deck) == 0 {
			deck = cards()
			rng.Shuffle(len(deck), func(i, j int) { deck[i], deck[j] = deck[j], deck[i] })
		}
		f := Fault{
			Kind: deck[0], Shard: uint32(1 + rng.IntN(shards)), Follower: rng.IntN(5) == 0,
			Pause: between(rng, rest*2/5, rest*8/5), Hold: patience + between(rng, 2*time.Second, 10*time.Second),
			Rush: rng.IntN(6) == 0, KeepUnsynced: rng.Int64N(4096), Persisted: rng.IntN(2) == 0,
		}
		if f.Kind == Absence {
			f.Hold = min(between(rng, 90*time.Second, 3*time.Minute), total/4)
		}
		deck = deck[1:]
		if spent += f.Pause + f.Hold; spent > total {
			return drawn
		}
		drawn = append(drawn, f)
	}
}

func between(rng *rand.Rand, least, most time.Duration) time.Duration {
	return (least + time.Duration(rng.Int64N(int64(most-least)))).Round(time.Millisecond)
}
