package strategy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// Source says who can know a fact.
type Source int

// Only a strategy that keeps to Shown facts can be played.
const (
	Shown Source = iota
	State        // the bytes of the round's state
	Trial        // the result of trying each move from that state
)

// Tree picks a move from the facts at a decision. A nil Tree leaves it to the declared strategy.
type Tree struct {
	// A leaf has a move, and the gain that it had in training.
	Move *Move   `json:",omitempty"`
	Gain float64 `json:",omitempty"`
	// Any other node looks up one fact.
	Fact   string           `json:",omitempty"`
	Source Source           `json:",omitempty"`
	Cases  map[string]*Tree `json:",omitempty"`
	Else   *Tree            `json:",omitempty"`
}

func (t *Tree) playable() bool {
	if t == nil {
		return true
	}
	for _, next := range t.Cases {
		if !next.playable() {
			return false
		}
	}
	return t.Source == Shown && t.Else.playable()
}

// maxLearnedSteps is the length of a round after which no tree applies, so that learned moves
// cannot keep a round open forever.
const maxLearnedSteps = 500

// follow returns the tree's move at a decision, or nil.
func (p *player) follow(t *Tree, at position) (*Move, error) {
	for t != nil && at.view.steps <= maxLearnedSteps {
		if t.Move != nil {
			return t.Move, nil
		}
		next := t.Else
		r := factReader{wanted: t.Fact, emit: func(name, value []byte) {
			if string(name) != t.Fact {
				return
			}
			if child, ok := t.Cases[string(value)]; ok {
				next = child
			}
		}}
		switch t.Source {
		case Shown:
			r.shown(at, p.StakeMinor)
		case State:
			r.state(at.state)
		case Trial:
			best, err := p.trial(at)
			if err != nil {
				return nil, err
			}
			r.emit([]byte(trialFact), []byte(best))
		}
		t = next
	}
	return nil, nil
}

// A description names this many clauses, and this many values in each.
const (
	describedClauses = 4
	describedValues  = 7
)

type clause struct {
	text string
	gain float64
}

// describe names the moves that gain most, such as "lower if .card is 7, 8 or 9".
func (t *Tree) describe(numbered []string) string {
	clauses := t.clauses(numbered, nil)
	slices.SortStableFunc(clauses, func(a, b clause) int { return cmp.Compare(b.gain, a.gain) })
	var parts []string
	for _, c := range clauses[:min(len(clauses), describedClauses)] {
		parts = append(parts, c.text)
	}
	if len(clauses) > describedClauses {
		parts = append(parts, "and so on")
	}
	// Facts are the module's text, whose control characters a terminal would obey.
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, strings.Join(parts, "; "))
}

func (t *Tree) clauses(numbered, conditions []string) (list []clause) {
	switch {
	case t == nil:
		return nil
	case t.Move != nil && len(conditions) == 0:
		return []clause{{t.Move.describe(numbered) + " whenever it is offered", t.Gain}}
	case t.Move != nil:
		return []clause{{t.Move.describe(numbered) + " if " + strings.Join(conditions, " and "), t.Gain}}
	}
	under := func(next *Tree, verb string, values []string) {
		list = append(list, next.clauses(numbered, append(slices.Clip(conditions), t.Fact+verb+oneOf(values)))...)
	}
	all := slices.SortedFunc(maps.Keys(t.Cases), func(a, b string) int {
		x, _ := strconv.ParseFloat(a, 64)
		y, _ := strconv.ParseFloat(b, 64)
		return cmp.Or(cmp.Compare(x, y), cmp.Compare(a, b))
	})
	var moves []Move
	values, gains := map[Move][]string{}, map[Move]float64{}
	for _, value := range all {
		next := t.Cases[value]
		if next == nil || next.Move == nil {
			under(next, " is ", []string{value})
			continue
		}
		if values[*next.Move] == nil {
			moves = append(moves, *next.Move)
		}
		values[*next.Move] = append(values[*next.Move], value)
		gains[*next.Move] += next.Gain
	}
	for _, move := range moves {
		under(&Tree{Move: &move, Gain: gains[move]}, " is ", values[move])
	}
	under(t.Else, " is not ", all)
	return list
}

func oneOf(values []string) string {
	switch n := len(values); {
	case n == 1:
		return values[0]
	case n > describedValues:
		return fmt.Sprintf("%s or one of %d more", strings.Join(values[:describedValues-1], ", "), n-describedValues+1)
	default:
		return strings.Join(values[:n-1], ", ") + " or " + values[n-1]
	}
}
