package scenario

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/chaos/faults/faultcatalog"
	"github.com/edgereel/edgereel/internal/timetext"
)

// Level is an environment in which a fault is available.
type Level string

// Environments in which a fault can be injected.
const (
	// Sim means that at least one simulation accepts the fault in a plan file.
	// Simulations do not run scenarios.
	Sim Level = "sim"
	// Run is a cluster of local processes that the runner starts.
	Run Level = "run"
	// Live is an existing cluster.
	Live Level = "live"
)

// Need is a requirement that a fault places on the node binary.
type Need string

// Requirements that a fault can place on the node binary.
const (
	// NeedFaults requires a node built with -tags faults.
	NeedFaults Need = "faults"
)

// Fault describes a kind of fault that a scenario can inject.
type Fault struct {
	Name string
	// Lasts is true if the fault has a duration, and false if it is instantaneous.
	Lasts bool
	// Link is true for a network fault. Such a fault affects the traffic between the
	// nodes chosen by Step.Select and those chosen by Step.Peer. If Step.Peer is
	// empty, it stands for all other nodes.
	Link bool
	// Players is true if a link fault also affects the players' traffic.
	Players bool
	// Downs is true if an affected node serves no requests during the fault.
	Downs bool
	// Refused is true if an affected node must refuse to serve. The runner checks
	// this.
	Refused bool
	// Params are the parameters that Step.With accepts, by name.
	Params map[string]Param
	// Some faults must be prepared some time before they are injected. Ahead is the
	// name of the parameter that holds this lead time, or "" if the fault needs no
	// preparation.
	Ahead  string
	Levels []Level
	Needs  []Need
}

// Param is the type and default value of a parameter. A parameter with an empty
// Default is required.
type Param struct {
	Sort    Sort
	Default string
}

// Sort is the type of a parameter's value.
type Sort string

// Parameter types.
const (
	SortDuration Sort = "duration" // above zero
	SortSigned   Sort = "time"     // a duration, may be negative
	SortPercent  Sort = "percent"  // 0 to 100
	SortCount    Sort = "count"    // from 1
	SortWord     Sort = "word"
	// SortRejection is how packets are rejected.
	SortRejection Sort = "refuse|drop"
)

// check returns an error if v is not a valid value of type s.
func (s Sort) check(v string) error {
	switch s {
	case SortDuration, SortSigned:
		d, err := timetext.Duration(v)
		if err != nil || s == SortDuration && d <= 0 || d == 0 {
			return fmt.Errorf("%q is not a valid %s; use a value such as 200ms or 1m30s", v, s)
		}
	case SortPercent:
		f, err := strconv.ParseFloat(v, 64)
		if err != nil || math.IsNaN(f) || f < 0 || f > 100 {
			return fmt.Errorf("%q is not a percentage from 0 to 100", v)
		}
	case SortCount:
		if n, err := strconv.ParseUint(v, 10, 31); err != nil || n == 0 {
			return fmt.Errorf("%q is not a positive integer", v)
		}
	case SortRejection:
		if v != "refuse" && v != "drop" {
			return fmt.Errorf("%q is neither refuse nor drop", v)
		}
	case SortWord:
		if v == "" || strings.ContainsAny(v, " \t\n") {
			return fmt.Errorf("%q is not a single word", v)
		}
	}
	return nil
}

// Faults returns the faults that a scenario can use, by name. Their names,
// descriptions and levels come from the catalogue that all runners share. This
// package adds their parameters and the properties that validation needs.
func Faults() map[string]*Fault {
	properties := map[string]Fault{}
	for _, f := range slices.Concat(processFaults(), linkFaults(), diskFaults(), lifeFaults()) {
		properties[f.Name] = f
	}
	faults := map[string]*Fault{}
	for _, entry := range faultcatalog.For(faultcatalog.Run) {
		f := properties[entry.Name]
		f.Levels = levelsOf(entry)
		faults[entry.Name] = &f
	}
	return faults
}

func levelsOf(entry faultcatalog.Fault) []Level {
	var levels []Level
	if entry.RunsIn(faultcatalog.Whole, faultcatalog.Shards) {
		levels = append(levels, Sim)
	}
	levels = append(levels, Run)
	if entry.RunsIn(faultcatalog.Live) {
		levels = append(levels, Live)
	}
	return levels
}

// FaultNames returns the sorted names of the faults that a scenario can use.
func FaultNames() []string { return slices.Sorted(maps.Keys(Faults())) }

func processFaults() []Fault {
	return []Fault{
		{Name: "kill", Lasts: true, Downs: true},
		{
			Name: "crash_loop", Lasts: true, Downs: true,
			Params: map[string]Param{"every": {SortDuration, "3s"}},
		},
		{Name: "pause", Lasts: true, Downs: true},
		{
			Name: "pause_kill", Lasts: true, Downs: true,
		},
		{Name: "stop", Lasts: true, Downs: true},
		{
			Name: "overload", Lasts: true,
			Params: map[string]Param{"players": {SortCount, ""}},
		},
		{
			Name: "starve", Lasts: true,
			Params: map[string]Param{"share": {SortPercent, "20"}},
		},
		{
			Name: "clock_jump", Lasts: true, Needs: []Need{NeedFaults},
			Params: map[string]Param{"by": {SortSigned, ""}},
		},
		{
			Name: "clock_drift", Lasts: true, Needs: []Need{NeedFaults},
			Params: map[string]Param{"ppm": {SortCount, "500"}},
		},
	}
}

func linkFaults() []Fault {
	link := func(name string, params map[string]Param) Fault {
		return Fault{Name: name, Lasts: true, Link: true, Params: params}
	}
	return []Fault{
		link("cut", nil),
		{Name: "black_hole", Lasts: true, Link: true, Players: true},
		{Name: "block_udp", Lasts: true, Link: true, Players: true},
		{
			Name: "dead_forwarder", Lasts: true, Downs: true,
			Params: map[string]Param{"mode": {SortRejection, "refuse"}},
		},
		link("mute", nil),
		link("deaf", nil),
		link("flap", map[string]Param{"every": {SortDuration, "500ms"}}),
		link("delay", map[string]Param{"by": {SortDuration, ""}, "jitter": {SortDuration, "1ms"}}),
		link("loss", map[string]Param{"percent": {SortPercent, ""}}),
		link("duplicate", map[string]Param{"percent": {SortPercent, ""}}),
		link("reorder", map[string]Param{"percent": {SortPercent, ""}, "by": {SortDuration, "20ms"}}),
		link("corrupt", map[string]Param{"percent": {SortPercent, ""}}),
		link("narrow", map[string]Param{"kbit": {SortCount, ""}}),
	}
}

func diskFaults() []Fault {
	faults := []Need{NeedFaults}
	return []Fault{
		{Name: "disk_full", Lasts: true, Downs: true, Needs: faults},
		{
			Name: "disk_slow", Lasts: true, Needs: faults,
			Params: map[string]Param{"by": {SortDuration, ""}},
		},
		{
			Name: "disk_short", Lasts: true, Needs: faults,
			Params: map[string]Param{"left_mb": {SortCount, ""}},
		},
		{Name: "disk_hang", Lasts: true, Downs: true, Needs: faults},
		{Name: "fsync_error", Lasts: true, Downs: true, Needs: faults},
		{Name: "lose_unsynced", Lasts: true, Downs: true, Needs: faults},
		{Name: "torn_write", Lasts: true, Downs: true, Needs: faults},
		{
			Name: "flip_byte", Lasts: true, Downs: true,
			Params: map[string]Param{"file": {SortWord, "any"}},
		},
		{Name: "join_twice", Lasts: true, Downs: true},
		{Name: "replaced_node", Lasts: true, Downs: true, Refused: true},
		{Name: "key_service_down", Lasts: true, Downs: true},
		{Name: "clone", Lasts: true, Params: map[string]Param{"age": {SortDuration, "3s"}}, Ahead: "age"},
		{Name: "lose_area", Lasts: true, Downs: true, Params: map[string]Param{"disks": {SortCount, "3"}}},
		{Name: "lose_disk", Lasts: true, Downs: true, Refused: true},
		{
			Name: "old_disk", Lasts: true, Downs: true, Refused: true,
			Params: map[string]Param{"age": {SortDuration, "20s"}}, Ahead: "age",
		},
	}
}

func lifeFaults() []Fault {
	return []Fault{
		{Name: "move_leader", Needs: []Need{NeedFaults}},
		{Name: "snapshot", Needs: []Need{NeedFaults}},
		{Name: "grow", Params: map[string]Param{"pause": {SortDuration, "1s"}}},
		{Name: "shrink"},
		{Name: "upgrade", Lasts: true, Downs: true},
		{Name: "module_trap", Lasts: true, Needs: []Need{NeedFaults}},
		{Name: "module_runaway", Lasts: true, Needs: []Need{NeedFaults}},
		{
			Name:   "module_swap",
			Params: map[string]Param{"check": {SortDuration, "1m30s"}}, Ahead: "check",
		},
		{
			Name: "certificate_expiry", Lasts: true, Downs: true,
			Params: map[string]Param{"left": {SortDuration, "5s"}},
		},
		{Name: "collector_down", Lasts: true},
		{
			Name: "unreliable_wallet", Lasts: true,
			Params: map[string]Param{"percent": {SortPercent, "10"}},
		},
		{
			Name: "double_submit", Lasts: true,
			Params: map[string]Param{"players": {SortCount, "4"}},
		},
	}
}
