package scenario

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Level is a way to run a scenario.
type Level string

// Levels.
const (
	// Sim is one bubble of virtual time.
	Sim Level = "sim"
	// Run is a cluster of processes of its own.
	Run Level = "run"
	// Live is a cluster that is there.
	Live Level = "live"
)

// Need is what a fault takes beyond a process to send signals to.
type Need string

// Needs.
const (
	// NeedFaults: the node is a build with the tag faults.
	NeedFaults Need = "faults"
)

// Fault is a sort of thing that goes wrong.
type Fault struct {
	Name string
	// Does is what happens, in a sentence.
	Does string
	// Lasts says that it has a duration; a fault without one is over at once.
	Lasts bool
	// Link says that it hits what a node sends and hears, between Select and
	// Peer or, without a peer, everybody.
	Link bool
	// Players says that a fault of links is also on those to players.
	Players bool
	// Downs says that a node it hits does not serve while it lasts.
	Downs bool
	// Refused says that a node it hits must refuse to serve, and is watched.
	Refused bool
	// Params are what With takes, by name.
	Params map[string]Param
	// Ahead names the parameter that says how long before its time a fault has
	// to be prepared; "" where nothing is.
	Ahead  string
	Levels []Level
	Needs  []Need
}

// Param is one parameter: its sort and the value taken where it is left out,
// "" where it is required.
type Param struct {
	Sort    Sort
	Default string
}

// Sort is a form of values.
type Sort string

// Sorts of parameters.
const (
	SortDuration Sort = "duration" // above zero
	SortSigned   Sort = "time"     // a duration, may be negative
	SortPercent  Sort = "percent"  // 0 to 100
	SortCount    Sort = "count"    // from 1
	SortWord     Sort = "word"
	// SortRejection is how packets are rejected.
	SortRejection Sort = "refuse|drop"
)

// check says what is wrong with a value.
func (s Sort) check(v string) error {
	switch s {
	case SortDuration, SortSigned:
		d, err := time.ParseDuration(v)
		if err != nil || s == SortDuration && d <= 0 || d == 0 {
			return fmt.Errorf("%q is no %s; write one like 200ms or 1m30s", v, s)
		}
	case SortPercent:
		f, err := strconv.ParseFloat(v, 64)
		if err != nil || math.IsNaN(f) || f < 0 || f > 100 {
			return fmt.Errorf("%q is no percentage from 0 to 100", v)
		}
	case SortCount:
		if n, err := strconv.ParseUint(v, 10, 31); err != nil || n == 0 {
			return fmt.Errorf("%q is no whole number from 1", v)
		}
	case SortRejection:
		if v != "refuse" && v != "drop" {
			return fmt.Errorf("%q is neither refuse nor drop", v)
		}
	case SortWord:
		if v == "" || strings.ContainsAny(v, " \t\n") {
			return fmt.Errorf("%q is no word", v)
		}
	}
	return nil
}

var (
	everywhere = []Level{Sim, Run, Live}
	spawned    = []Level{Sim, Run}
)

// Faults is the catalogue, by name.
func Faults() map[string]*Fault {
	all := slices.Concat(processFaults(), linkFaults(), diskFaults(), lifeFaults())
	m := make(map[string]*Fault, len(all))
	for i := range all {
		m[all[i].Name] = &all[i]
	}
	return m
}

// FaultNames lists the catalogue in order.
func FaultNames() []string { return slices.Sorted(maps.Keys(Faults())) }

func processFaults() []Fault {
	return []Fault{
		{Name: "kill", Does: "ends the process at once and starts it again afterwards", Lasts: true, Downs: true, Levels: everywhere},
		{
			Name: "crash_loop", Does: "ends the process at once, again and again as soon as it runs", Lasts: true, Downs: true, Levels: spawned,
			Params: map[string]Param{"every": {SortDuration, "3s"}},
		},
		{Name: "pause", Does: "stops the process and lets it go on afterwards, as a long collection or a moved machine does", Lasts: true, Downs: true, Levels: everywhere},
		{
			Name: "pause_kill", Does: "stops the process once or thrice for 0.2 to 0.4 s, as a failing machine does, then ends it at once and starts it again afterwards",
			Lasts: true, Downs: true, Levels: []Level{Run},
		},
		{Name: "stop", Does: "ends the process as planned and starts it again afterwards", Lasts: true, Downs: true, Levels: everywhere},
		{
			Name: "overload", Does: "adds that many players at once", Lasts: true, Levels: spawned,
			Params: map[string]Param{"players": {SortCount, ""}},
		},
		{
			Name: "starve", Does: "lets the process run for a small share of the time, a tenth of a second at a time", Lasts: true, Levels: []Level{Run},
			Params: map[string]Param{"share": {SortPercent, "20"}},
		},
		{
			Name: "clock_jump", Does: "moves the node's wall clock", Lasts: true, Levels: everywhere, Needs: []Need{NeedFaults},
			Params: map[string]Param{"by": {SortSigned, ""}},
		},
		{
			Name: "clock_drift", Does: "lets the node's wall clock run away", Lasts: true, Levels: everywhere, Needs: []Need{NeedFaults},
			Params: map[string]Param{"ppm": {SortCount, "500"}},
		},
	}
}

func linkFaults() []Fault {
	link := func(name, does string, params map[string]Param) Fault {
		return Fault{Name: name, Does: does, Lasts: true, Link: true, Params: params, Levels: spawned}
	}
	return []Fault{
		link("cut", "lets nothing through, either way", nil),
		{Name: "black_hole", Does: "lets nothing through, either way, to players either", Lasts: true, Link: true, Players: true, Levels: everywhere},
		{Name: "block_udp", Does: "drops the players' packets over UDP, as many firewalls do; TCP stays open", Lasts: true, Link: true, Players: true, Levels: []Level{Run}},
		{
			Name: "dead_forwarder", Does: "breaks the load balancer in front of the node, which can still call the others", Lasts: true, Downs: true, Levels: spawned,
			Params: map[string]Param{"mode": {SortRejection, "refuse"}},
		},
		link("mute", "lets the node hear the others, but not be heard", nil),
		link("deaf", "lets the node be heard, but not hear", nil),
		link("flap", "cuts and heals in turn", map[string]Param{"every": {SortDuration, "500ms"}}),
		link("delay", "makes the way longer", map[string]Param{"by": {SortDuration, ""}, "jitter": {SortDuration, "1ms"}}),
		link("loss", "loses packets", map[string]Param{"percent": {SortPercent, ""}}),
		link("duplicate", "sends packets twice", map[string]Param{"percent": {SortPercent, ""}}),
		link("reorder", "holds packets back behind later ones", map[string]Param{"percent": {SortPercent, ""}, "by": {SortDuration, "20ms"}}),
		link("corrupt", "flips a bit in packets", map[string]Param{"percent": {SortPercent, ""}}),
		link("narrow", "bounds the rate", map[string]Param{"kbit": {SortCount, ""}}),
	}
}

func diskFaults() []Fault {
	faults := []Need{NeedFaults}
	return []Fault{
		{Name: "disk_full", Does: "lets writes fail for want of room; the node must stop", Lasts: true, Downs: true, Levels: everywhere, Needs: faults},
		{
			Name: "disk_slow", Does: "lets each fsync take that long", Lasts: true, Levels: everywhere, Needs: faults,
			Params: map[string]Param{"by": {SortDuration, ""}},
		},
		{
			Name: "disk_short", Does: "lets the node find that few megabytes free on its disk", Lasts: true, Levels: []Level{Run, Live}, Needs: faults,
			Params: map[string]Param{"left_mb": {SortCount, ""}},
		},
		{Name: "disk_hang", Does: "lets no fsync return; the node must give up", Lasts: true, Downs: true, Levels: everywhere, Needs: faults},
		{Name: "fsync_error", Does: "lets one fsync fail; the node must stop and may come back", Lasts: true, Downs: true, Levels: everywhere, Needs: faults},
		{Name: "lose_unsynced", Does: "ends the process and loses what it had not synced", Lasts: true, Downs: true, Levels: spawned, Needs: faults},
		{Name: "torn_write", Does: "ends the process and leaves its last write half done", Lasts: true, Downs: true, Levels: spawned, Needs: faults},
		{
			Name: "flip_byte", Does: "stops the node, changes a byte of a file and starts it: it must refuse or not notice, never serve it", Lasts: true, Downs: true, Levels: spawned,
			Params: map[string]Param{"file": {SortWord, "any"}},
		},
		{Name: "join_twice", Does: "ends the process and lets an empty host join in its place: a second host with the same token must be refused", Lasts: true, Downs: true, Levels: spawned},
		{Name: "replaced_node", Does: "lets an empty host join in the node's place, then starts the old one: it must be refused", Lasts: true, Downs: true, Refused: true, Levels: spawned},
		{Name: "key_service_down", Does: "upgrades the node while the key service that wraps its keys beside an age file is down", Lasts: true, Downs: true, Levels: spawned},
		{Name: "lose_disk", Does: "ends the process and removes its data folder: it must be refused and rejoin as new", Lasts: true, Downs: true, Refused: true, Levels: spawned},
		{
			Name: "old_disk", Does: "ends the process and puts back its data folder of an earlier time: it must be refused", Lasts: true, Downs: true, Refused: true, Levels: spawned,
			Params: map[string]Param{"age": {SortDuration, "20s"}}, Ahead: "age",
		},
	}
}

func lifeFaults() []Fault {
	return []Fault{
		{Name: "move_leader", Does: "makes the leader give its shards away", Levels: everywhere, Needs: []Need{NeedFaults}},
		{Name: "snapshot", Does: "makes the node take snapshots now", Levels: spawned, Needs: []Need{NeedFaults}},
		{Name: "upgrade", Does: "replaces the node by the other build, as a rolling upgrade does", Lasts: true, Downs: true, Levels: []Level{Run}},
		{Name: "module_trap", Does: "lets more people play a game whose module traps on a big win", Lasts: true, Levels: spawned, Needs: []Need{NeedFaults}},
		{Name: "module_runaway", Does: "lets more people play a game whose module never ends on a big win", Lasts: true, Levels: spawned, Needs: []Need{NeedFaults}},
		{
			Name: "module_swap", Does: "releases another build of the game that is played, while its rounds are open", Levels: spawned,
			Params: map[string]Param{"check": {SortDuration, "1m30s"}}, Ahead: "check",
		},
		{
			Name: "certificate_expiry", Does: "restarts the node with a certificate that runs out, and renews it afterwards", Lasts: true, Downs: true, Levels: spawned,
			Params: map[string]Param{"left": {SortDuration, "5s"}},
		},
		{Name: "collector_down", Does: "lets the collector of traces answer nobody", Lasts: true, Levels: []Level{Run}},
		{
			Name: "double_submit", Does: "lets more people play, who send each operation to two nodes at once", Lasts: true, Levels: spawned,
			Params: map[string]Param{"players": {SortCount, "4"}},
		},
	}
}
