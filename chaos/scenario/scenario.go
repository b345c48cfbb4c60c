package scenario

import (
	"time"

	"github.com/edgereel/edgereel/internal/timetext"
)

// Version is the version of the scenario file format.
const Version = 1

// Scenario is one experiment.
type Scenario struct {
	Version int    `yaml:"version"` // 1
	Name    string `yaml:"name"`    // one word, used to name the results directory
	// Proves describes what a pass shows, in two sentences.
	Proves string `yaml:"proves"`

	Target     Target     `yaml:"target"`
	Load       Load       `yaml:"load"`
	Hypothesis Hypothesis `yaml:"hypothesis"`
	Method     []Step     `yaml:"method"`
	// Length is the total duration of the load. By default it ends 5 s after the last
	// fault.
	Length      Duration    `yaml:"length"`
	BlastRadius BlastRadius `yaml:"blast_radius"`
	Abort       Abort       `yaml:"abort"`
	Heal        Heal        `yaml:"heal"`
	SLO         SLO         `yaml:"slo"`
	Expect      Expect      `yaml:"expect"` // continues, or refused-then-resumes if the quorum is lost
}

// Target describes the cluster that a scenario runs on.
type Target struct {
	// Regions and Nodes define the layout of a spawned cluster, with one node count
	// per region. The default is three regions with one node each.
	Regions []string `yaml:"regions,flow"`
	Nodes   []int    `yaml:"nodes,flow"`
	// Areas gives each area its three regions, with one node each, such as eu: [eu-west, eu-central,
	// eu-north]. Use it instead of regions and nodes. A selector can then name an area, as in area=eu.
	Areas map[string][]string `yaml:"areas,omitempty"`
	// Shards is the number of wallet shards, by default 1. Home regions are assigned
	// round-robin.
	Shards int `yaml:"shards"`
	// Spread gives each shard its own voter in each region, if there are enough nodes.
	// By default all shards have the same voters.
	Spread bool `yaml:"spread"`
	// RTT is the round-trip time between two regions, such as "eu-west/us-east": 80ms.
	RTT map[string]Duration `yaml:"rtt"`
	// Jitter is the longest random delay that a packet between two regions gets. It reorders no packets.
	Jitter *Duration `yaml:"jitter"`
	// LossPercent is the share of the packets between two regions that are lost, such as 0.1.
	LossPercent *float64 `yaml:"loss_percent"`
	// BandwidthMbit limits each direction between two nodes of different regions, in Mbit/s. 0 is unlimited.
	BandwidthMbit *float64 `yaml:"bandwidth_mbit"`
	// Network names a profile with defaults for the four keys above. The only one is continents:
	// 80ms for eu-west/us-east, 130ms for eu-west/ap-south, 210ms for us-east/ap-south, 2ms of
	// jitter, 0.1 % loss and 50 Mbit/s. It also has eu-central, eu-north, us-central, us-north,
	// ap-central and ap-east, which are 15 to 35ms from the other regions of their continent.
	Network string `yaml:"network"`
}

// Load is the workload during the run. It uses only test wallets that the runner funds
// itself.
type Load struct {
	Players int      `yaml:"players"` // default 8
	Think   Duration `yaml:"think"`   // time between two steps of a player; default 50ms
	// Region is the players' region. Their latency to other regions follows rtt. If
	// empty, the players are close to every node.
	Region string `yaml:"region"`
	// Game is the game to play. If empty, the runner chooses.
	Game string `yaml:"game"`
	// Seamless keeps the players' balances in a casino's wallet that the runner starts. The
	// run then fails unless its books match the ledger. Players that a fault adds are not affected.
	Seamless bool `yaml:"seamless"`
	// Jackpots gives the players' brand a pool that is won often, and checks its pots and prizes.
	// If the players are seamless, as many play at a transfer brand with its own pool.
	Jackpots bool `yaml:"jackpots"`
	// Launches keeps launching the transfer brand's game through each node, with a client that knows
	// only that node. The run fails if a launch waits for longer than slo.rto_max, even at a node that is down.
	Launches bool `yaml:"launches"`
	// OwnClients gives each player their own client and socket, and varies each pause from 50 % to
	// 150 % of think. The run fails if a player gives up, or plays no step during a fault or the
	// 25 s after its start although every shard has a quorum.
	OwnClients bool `yaml:"own_clients"`
	// ArrivalsPerSecond is the rate at which players with their own clients start, by default 50.
	// The schedule of the faults begins when all have arrived.
	ArrivalsPerSecond int `yaml:"arrivals_per_second"`
}

// Hypothesis defines the steady state, that is, the performance of a healthy cluster.
// The cluster must reach it before the first fault and again after the last.
type Hypothesis struct {
	// AckedPerSecond is the minimum rate of acknowledged operations.
	AckedPerSecond float64  `yaml:"acked_per_second"`
	P99            Duration `yaml:"p99"` // maximum p99 latency; unlimited by default
	For            Duration `yaml:"for"` // default 3s
}

// Step injects a fault once or repeatedly.
type Step struct {
	// At is the time of the injection, from the start of the load. If Every is set,
	// the fault repeats at that interval up to Until.
	At    Duration `yaml:"at"`
	Every Duration `yaml:"every"`
	Until Duration `yaml:"until"`
	// Fault is the name of the fault, and With holds its parameters.
	Fault string            `yaml:"fault"`
	With  map[string]string `yaml:"with"`
	// Select chooses the affected nodes, by default all. Its terms are joined by "&":
	// region=, node=, shard=, count= and role=. A role is leader, follower, registry (its leader)
	// or busiest (the leader that acknowledged the most operations in the last two seconds).
	Select Selector `yaml:"select"`
	// Peer chooses the other end of a link fault, by default all other nodes.
	Peer Selector `yaml:"peer"`
	// For is how long the fault lasts before it is healed, at least 100ms.
	For Duration `yaml:"for"`
	// DuringMoves delays the fault until the rebalance of a grow step has finished one move
	// and is in the middle of another.
	DuringMoves bool `yaml:"during_moves"`
	// AtWin delays the fault until every shard has a jackpot win at this step: polled, drawn,
	// claimed, awarding, recorded, awarded or paid. It needs nodes built with -tags faults.
	AtWin string `yaml:"at_win"`

	// line is where the step begins in its file.
	line int
}

// BlastRadius limits how many nodes may fail at once.
type BlastRadius struct {
	Nodes   int `yaml:"nodes"`   // default 1
	Regions int `yaml:"regions"` // number of regions in which any number of nodes may fail
	// AllowQuorumLoss permits faults that leave a shard without a quorum.
	AllowQuorumLoss bool `yaml:"allow_quorum_loss"`
	// AwaitReturn injects one fault at a time. The schedule pauses until the nodes
	// affected by the previous fault serve requests again.
	AwaitReturn bool `yaml:"await_return"`
}

// Abort ends a run early: everything is healed and the run counts as aborted.
type Abort struct {
	// NoAckFor is the longest allowed time without an acknowledged operation. The
	// default is 60s.
	NoAckFor Duration `yaml:"no_ack_for"`
}

// Heal sets how soon the steady state must return after the last fault, and how soon every
// voter must catch up after the load has ended.
type Heal struct {
	Within Duration `yaml:"within"` // default 20s
}

// SLO holds the objectives that a run must meet in addition to the invariants. There
// is no setting for data loss (RPO), because no acknowledged operation may be lost,
// except in the last seconds before a lose_area.
type SLO struct {
	// RTOP99 and RTOMax limit the 99th percentile and the maximum of the recovery times, of which
	// there is one for each player and fault. They are unlimited by default.
	RTOP99 Duration `yaml:"rto_p99"`
	RTOMax Duration `yaml:"rto_max"`
	// Leaderless is the longest time that a shard may have no leader, as reported by
	// the nodes.
	Leaderless Duration `yaml:"leaderless"`
	// OthersP99 is the factor by which p99 latency may grow during the faults for
	// players whose shard keeps its quorum.
	OthersP99 float64 `yaml:"others_p99"`
	// OthersNeverFail requires that no game request or payment fails during a fault, in the
	// shards that keep their quorum.
	OthersNeverFail bool `yaml:"others_never_fail"`
	// HandshakesPerPlayer limits the QUIC and TCP handshakes that players with their own clients
	// start during a fault or the 25 s after its start. The default, 0, sets no limit.
	HandshakesPerPlayer float64 `yaml:"handshakes_per_player"`
}

// Expect is what a majority of the shards must do under the faults.
type Expect string

// Expectations.
const (
	// Continues means that operations are acknowledged again while the faults last.
	Continues Expect = "continues"
	// RefusedThenResumes means that nothing is acknowledged without a quorum, and that
	// the cluster resumes by itself once the faults are healed.
	RefusedThenResumes Expect = "refused-then-resumes"
)

// Injection is one scheduled occurrence of a fault.
type Injection struct {
	At    time.Duration
	For   time.Duration
	Fault *Fault
	With  map[string]string
	Whom  Selector
	Peer  Selector
	Line  int

	DuringMoves bool
	AtWin       string
}

// At returns a copy of the scenario that targets an existing cluster with the layout
// t. It returns an error if the scenario is not valid for that layout.
func (s *Scenario) At(t Target) (*Scenario, error) {
	moved := *s
	t.Network, t.RTT, t.Jitter, t.LossPercent, t.BandwidthMbit = "", nil, nil, nil, nil
	moved.Target = t
	if problems := moved.problems(); len(problems) > 0 {
		return nil, &Error{File: s.Name, Problems: problems}
	}
	return &moved, nil
}

// Ahead returns how far in advance the fault must be prepared.
func (i Injection) Ahead() time.Duration {
	ahead, err := timetext.Duration(i.With[i.Fault.Ahead])
	if err != nil {
		return 0 // the fault has no such parameter; invalid values were rejected earlier
	}
	return ahead
}

// Plan returns every injection in chronological order.
func (s *Scenario) Plan() []Injection {
	var plan []Injection
	for _, step := range s.Method {
		fault := Faults()[step.Fault]
		for at := step.At; ; at += step.Every {
			plan = append(plan, Injection{
				At: time.Duration(at), For: time.Duration(step.For), Fault: fault, With: step.With, Whom: step.Select, Peer: step.Peer, Line: step.line,
				DuringMoves: step.DuringMoves, AtWin: step.AtWin,
			})
			if step.Every <= 0 || at+step.Every > step.Until {
				break
			}
		}
	}
	sortByTime(plan)
	return plan
}
