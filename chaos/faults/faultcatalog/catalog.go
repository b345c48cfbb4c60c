// Package faultcatalog lists every fault that edgereel-chaos can inject and the
// runners that support it. Scenarios, simulation plans and `edgereel-chaos faults` all
// read this table. Each runner has its own implementation of a fault.
package faultcatalog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Runner is an environment in which faults are injected.
type Runner string

// The runners. Run and Live execute scenario files against real processes. Whole and
// Shards execute simulation plans in virtual time.
const (
	Run    Runner = "run"    // local processes that the runner starts
	Live   Runner = "live"   // an existing cluster
	Whole  Runner = "whole"  // simulated nodes (chaos/sim)
	Shards Runner = "shards" // simulated Raft groups (chaos/sim/shardsim)
)

// Fault is an entry of the catalogue.
type Fault struct {
	Name string
	// OldName is the name that the simulations used for this fault in earlier
	// releases, if it differs from Name. Simulation plans accept both names. Results
	// still print OldName, because scripts rely on it.
	OldName     string
	Runners     []Runner
	Description string
}

// RunsIn reports whether at least one of the runners supports f.
func (f Fault) RunsIn(runners ...Runner) bool {
	return slices.ContainsFunc(runners, func(r Runner) bool { return slices.Contains(f.Runners, r) })
}

// All returns every fault, sorted by name.
func All() []Fault {
	return slices.SortedFunc(slices.Values(table), func(a, b Fault) int { return cmp.Compare(a.Name, b.Name) })
}

// For returns the faults that at least one of the runners supports, sorted by name.
func For(runners ...Runner) []Fault {
	return slices.DeleteFunc(All(), func(f Fault) bool { return !f.RunsIn(runners...) })
}

// PlanKind converts a fault's current or old name to the name that the simulations use
// internally: OldName if it is set, and otherwise Name. If none of the given runners
// supports the fault, the error lists the valid names.
func PlanKind(name string, stacks ...Runner) (string, error) {
	var valid []string
	for _, f := range For(stacks...) {
		if kind := cmp.Or(f.OldName, f.Name); name == f.Name || name == kind {
			return kind, nil
		}
		valid = append(valid, f.Name)
	}
	return "", fmt.Errorf("%q is not a fault that this stack supports; valid names: %s", name, strings.Join(valid, ", "))
}
