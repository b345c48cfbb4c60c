// Package strategy measures how much a player gains or loses by departing from a
// module's declared strategy.
//
// Each round is played once with the declared strategy. Every other strategy shares
// that round up to the first decision that it makes differently, and plays only the
// rest. The difference between the two wins is an unbiased estimate of the gain, to
// which the shared part adds neither cost nor variance.
package strategy

import (
	"fmt"
	"slices"
	"strings"
)

// Move is an action with one of its choices.
type Move struct {
	Action string
	Choice uint32
}

// Rule fixes the move for one kind of decision. Decisions are of the same kind if they
// offer the same actions, so a rule uses nothing that is hidden from a player. If the
// module refuses the choice, the next one that it accepts is taken.
type Rule struct {
	Offered []string
	Move
	Once bool // only at the first such decision of a round
}

// Strategy is a set of at most 64 rules. Where none applies, the declared strategy
// decides.
type Strategy []Rule

// Rule returns the index of the rule for a kind of decision, or -1.
func (s Strategy) Rule(offered []string) int {
	for i := range s {
		if slices.Equal(s[i].Offered, offered) {
			return i
		}
	}
	return -1
}

// String describes the strategy, regardless of the order of its rules.
func (s Strategy) String() string {
	var parts []string
	for _, r := range s {
		text := "always " + r.Action
		if r.Once {
			text = "once " + r.Action
		}
		if r.Choice > 0 || len(r.Offered) == 1 {
			text += fmt.Sprintf(" %d", r.Choice)
		}
		if len(r.Offered) > 1 {
			text += " (of " + strings.Join(r.Offered, ", ") + ")"
		}
		parts = append(parts, text)
	}
	slices.Sort(parts)
	return strings.Join(parts, " and ")
}

// Decisions lists kinds of decisions in the order in which they were first seen.
type Decisions [][]string

// Has reports whether the list contains a kind of decision.
func (d Decisions) Has(offered []string) bool {
	return slices.ContainsFunc(d, func(x []string) bool { return slices.Equal(x, offered) })
}

// Add adds a kind of decision and reports whether it is new.
func (d *Decisions) Add(offered []string) bool {
	if d.Has(offered) {
		return false
	}
	*d = append(*d, slices.Clone(offered))
	return true
}
