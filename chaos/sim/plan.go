package sim

import (
	"math/rand/v2"
	"time"

	"github.com/edgereel/edgereel/chaos/faults/faultcatalog"
	"github.com/edgereel/edgereel/chaos/sim/plan"
)

// stackName identifies this simulation in plans and in the fault catalogue.
const stackName = string(faultcatalog.Whole)

// Kind and Fault are defined in package plan, because package shardsim uses them too.
type (
	Kind  = plan.Kind
	Fault = plan.Fault
)

// Kinds of faults. A plan may also use the names that `edgereel-chaos faults` lists.
const (
	// Kill simulates a power loss and restarts the node with the data that survived.
	Kill Kind = "kill"
	// CrashLoop kills the node repeatedly, soon after each start.
	CrashLoop Kind = "crash loop"
	// Absence kills the node and keeps it down for so long that it needs a snapshot to
	// catch up.
	Absence Kind = "absence"
	// Blackout kills every node at once and starts them again one by one.
	Blackout Kind = "blackout"
	// Stop shuts the node down gracefully and restarts it.
	Stop Kind = "stop"
	// Move transfers leadership several times.
	Move Kind = "move"
	// MoveShard adds a voter to the node's region, and has the cluster move the node's
	// replicas there and back. Another fault interrupts the first direction or, if
	// Fault.Persisted is set, the second. Fault.KeepUnsynced selects that fault, its target
	// and the step at which it happens.
	MoveShard Kind = "move_shard"
	// Freeze drops all packets to and from the node, including the players'. The node
	// itself keeps running.
	Freeze Kind = "freeze"
	// Partition cuts the node off from the other nodes; players still reach it. In a cluster with
	// areas, it cuts off the node's whole area if Fault.Persisted is set.
	Partition Kind = "partition"
	// Mute drops the packets that the node sends to its peers. Deaf drops those that
	// it receives from them.
	Mute Kind = "mute"
	Deaf Kind = "deaf"
	// DeadForwarder simulates a failed load balancer in front of the node. Nobody can
	// call the node, but it can still call its peers. Incoming packets are refused or,
	// if Fault.Persisted is set, dropped silently.
	DeadForwarder Kind = "dead_forwarder"
	// Bridge cuts the link between the node and one of its peers. All other links keep
	// working.
	Bridge Kind = "bridge"
	// Flap isolates and reconnects the node several times a second.
	Flap Kind = "flap"
	// Swizzle isolates the nodes one by one and reconnects them in a different order.
	Swizzle Kind = "swizzle"
	// Slow multiplies the latency of the node's links by ten and adds packet loss.
	// Lossy drops, duplicates, reorders and corrupts packets between all nodes.
	Slow  Kind = "slow"
	Lossy Kind = "lossy"
	// SlowDisk makes each of the node's writes take longer than an election should.
	// HungDisk blocks writes until the fault is healed.
	SlowDisk Kind = "slow disk"
	HungDisk Kind = "hung disk"
	// BadSync fails one of the node's disk writes, checks that the node stops itself,
	// and restarts the node.
	BadSync Kind = "bad sync"
	// OldFolder starts the node on an old or empty data directory. The cluster must
	// reject the node, which is then removed and added as a new member.
	OldFolder Kind = "old folder"
	// Clone starts a copy of the node on another host, from its current disk or, if Fault.Persisted
	// is set, an older one. Fault.KeepUnsynced modulo 5 selects the situation: every voter is copied
	// (0), the copy reaches only the original's last peer (1) or a peer that has lost all voters but
	// the original (2), or the original is stopped (3) or isolated (4). Plan never draws it.
	Clone Kind = "clone"
	// Skew sets the node's clock an hour ahead or back. Drift makes it run fast.
	Skew  Kind = "skew"
	Drift Kind = "drift"
	// Expiry lets the node's certificate expire while it runs, and then renews it.
	Expiry Kind = "expiry"
	// Storm makes all clients send requests faster and send duplicates, some of them
	// through other nodes.
	Storm Kind = "storm"
	// Trap and Runaway make all players play a game whose module traps, or loops
	// forever, on a big win.
	Trap    Kind = "trap"
	Runaway Kind = "runaway"
	// Swap activates another build of a game while its rounds are open, and rolls it
	// back.
	Swap Kind = "swap"
	// Far sets a 400 ms round trip between the node and its peers, and checks that no
	// node is declared lost. Plan never generates this fault, because it requires the
	// default timeouts and a cluster that has recovered from earlier faults.
	Far Kind = "far"
	// Rewind restarts all nodes on older files, which loses acknowledged operations.
	// It exists to test that the checks detect the loss, and Plan never draws it.
	Rewind Kind = "rewind"
	// KillAtWin waits until every shard has a jackpot win at one of seven steps, which is
	// Fault.KeepUnsynced modulo 7. The quotient selects what it then kills: the node (0), the
	// registry's leader (1) or all nodes (2). Plan never draws it.
	KillAtWin Kind = "kill_at_win"
	// UnevenRestore cuts a backup around such a step, and runs a cluster from it after the last
	// fault. The quotient has a digit in base 3 for the registry (the lowest) and for each shard,
	// which ends that group before (0), at (1) or after (2) the step. Plan never draws it.
	UnevenRestore Kind = "uneven_restore"
	// LoseArea kills the voters of the node's area, or of the second if there are only two, and restores
	// them from the backup. If Fault.Persisted is set, the node's disk survives. Config.LosesAreas draws it.
	LoseArea Kind = "lose_area"
)

// Ordinary events, during which every running voter must serve every kind of call. Fault.KeepUnsynced
// modulo 4 adds one of the first four, in this order. If Fault.Persisted is set, another region is down too.
const (
	// NewAddress kills the node, and restarts it on its own disk with another IP address.
	NewAddress Kind = "new_address"
	// DeadLink cuts the link between the node and one of its peers.
	DeadLink Kind = "dead_link"
	// RouteChange raises the round trip between the node and its peers to 600 ms, or to
	// three fifths of a configured heartbeat timeout if that is less.
	RouteChange Kind = "route_change"
	// ClocksBack sets all clocks back by five minutes.
	ClocksBack Kind = "clocks_back"
	// DNSOutage makes the nodes' lookups fail or hang, and then interrupts the network or restarts
	// all nodes. Fault.KeepUnsynced divided by 24 selects among those four cases.
	DNSOutage Kind = "dns_outage"
	// SmallerMTU lowers the MTU of all paths to 1,280 bytes, including those of the players.
	SmallerMTU Kind = "smaller_mtu"
)

// usualRest is the pause between two faults, on average.
const usualRest = 2500 * time.Millisecond

// cards returns the kinds that Plan draws from. Repeated kinds are drawn more often.
func cards() []Kind {
	return []Kind{
		Kill, Kill, Kill, Freeze, Freeze, Partition, Partition, Stop, Move, Blackout, Mute, Deaf, Bridge, Flap, Swizzle, Slow, Lossy,
		CrashLoop, Absence, SlowDisk, HungDisk, BadSync, OldFolder, Skew, Drift, Expiry, Storm, Trap, Runaway, Swap, DeadForwarder,
		MoveShard, MoveShard, MoveShard, NewAddress, DeadLink, RouteChange, ClocksBack, DNSOutage, SmallerMTU,
	}
}

// Plan generates random faults from the seed. It adds faults until their durations and
// the pauses between them fill the given total time. Recovery time is not counted. The
// rest argument is the average pause, and the patience argument is extra time added to
// each fault's duration.
//
// The first fault is always a Kill. The others are dealt from a shuffled list of
// kinds, which is reshuffled when it runs out.
func Plan(seed uint64, total time.Duration, shards int, rest, patience time.Duration) []Fault {
	rng := rand.New(rand.NewPCG(seed, 2)) //nolint:gosec // not security-sensitive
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
