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

// Run and Live execute scenarios. Whole and Shards execute plans in virtual time.
const (
	Run    Runner = "run"    // local processes that the runner starts
	Live   Runner = "live"   // an existing cluster
	Whole  Runner = "whole"  // simulated nodes (chaos/sim)
	Shards Runner = "shards" // simulated Raft groups (chaos/shardsim)
)

// Fault is an entry of the catalogue.
type Fault struct {
	Name string
	// OldName is the value of the simulations' released constant, if it differs from
	// Name. Plans accept both names. Results use OldName, which scripts rely on.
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

// PlanKind maps a name or an old name to the value of the simulations' constant. If
// none of the stacks supports the fault, the error lists the valid names.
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
