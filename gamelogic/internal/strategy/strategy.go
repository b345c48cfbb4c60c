// Package strategy measures how much a player gains or loses by departing from a
// module's declared strategy.
//
// Each round is played once with the declared strategy. Every other strategy shares
// that round up to the first decision that it makes differently, and plays only the
// rest. The difference between the two wins is an unbiased estimate of the gain, to
// which the shared part adds neither cost nor variance.
//
// Such fixed strategies can show that a game is wrong, but not that it is right. For that, Openings
// samples the first decisions of many rounds, from which proof.Solve bounds all strategies at once.
// If the rest of a round is too large to solve, Estimate bounds them from a sample of each move.
//
// All of these play at one stake. A Survey collects steps of every move and replays them at others.
package strategy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
)

// Move is an action with one of its choices.
type Move struct {
	Action string
	Choice uint32
}

func (m Move) describe(numbered []string) string {
	if slices.Contains(numbered, m.Action) {
		return fmt.Sprintf("%s %d", m.Action, m.Choice)
	}
	return m.Action
}

// Numbered returns the actions that have choices, so that a description must name the choice.
func Numbered(m *gamelogic.Manifest, actions []string) []string {
	return slices.DeleteFunc(slices.Clone(actions), func(action string) bool { return choices(m, action) == 1 })
}

// Rule fixes the move for one kind of decision. Decisions are of the same kind if they
// offer the same actions. If the module refuses the choice, the next one that it accepts
// is taken.
type Rule struct {
	Offered  []string
	Numbered []string // see the function Numbered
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
		text := "always " + r.describe(r.Numbered)
		if r.Once {
			text = "once " + r.describe(r.Numbered)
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
