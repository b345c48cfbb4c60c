package scenario

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/edgereel/edgereel/internal/timetext"
)

// The shortest fault duration and the shortest added delay that have an observable
// effect.
const (
	leastFault  = 100 * time.Millisecond
	leastEffect = time.Millisecond
)

// Idle lists the faults that would have no effect. A run with such faults proves
// nothing.
func (s *Scenario) Idle() []Problem {
	c := &checker{Scenario: s}
	for i := range s.Method {
		step := &s.Method[i]
		fault := Faults()[step.Fault]
		if fault == nil {
			continue // reported by check
		}
		if fault.Lasts && time.Duration(step.For) < leastFault {
			c.bad(step.line, "fault %s for %s is too short to have an effect; use %s or longer", step.Fault, step.For, leastFault)
		}
		if fault.Link && !fault.Players && !step.Peer.IsZero() && c.sameNode(step.Select, step.Peer) {
			c.bad(step.line, "fault %s affects no link: select and peer are the same node", step.Fault)
		}
		for _, name := range slices.Sorted(maps.Keys(fault.Params)) {
			if fault.idle(name, step.With[name]) {
				c.bad(step.line, "fault %s with %s %s does nothing", step.Fault, name, step.With[name])
			}
		}
	}
	return c.problems
}

// sameNode reports whether a and b always select the same single node.
func (c *checker) sameNode(a, b Selector) bool {
	if most, _ := c.most(a); a == b && most <= 1 {
		return true
	}
	nodes := map[string]bool{}
	for _, s := range []Selector{a, b} {
		for _, m := range c.Target.Members() {
			if (s.Region == "" || s.Region == m.Region) && (s.Node == "" || s.Node == m.Node) {
				nodes[m.Node] = true
			}
		}
	}
	return len(nodes) == 1
}

// idle reports whether a parameter value would leave the fault without effect.
// Examples are a packet loss of 0%, a CPU share of 100% for the "starve" fault, and a
// delay below one millisecond.
func (f *Fault) idle(param, value string) bool {
	switch f.Params[param].Sort { //nolint:exhaustive // every count and word does something
	case SortDuration, SortSigned:
		by, err := timetext.Duration(value)
		return err == nil && param == "by" && by.Abs() < leastEffect
	case SortPercent:
		percent, err := strconv.ParseFloat(value, 64)
		if f.Name == "starve" {
			percent = 100 - percent // its parameter is the share that is left
		}
		return err == nil && percent == 0
	}
	return false
}
