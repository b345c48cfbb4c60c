package registry

import (
	"cmp"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// Operator returns an operator's profile, or nil if the operator is unknown or only
// node.yaml defines it. Callers must not modify it.
func (s *State) Operator(name string) *wallet.Operator { return s.operators[name] }

// Operators lists the profiles by name. Callers must not modify them.
func (s *State) Operators() []*wallet.Operator {
	return slices.SortedFunc(maps.Values(s.operators), func(a, b *wallet.Operator) int { return cmp.Compare(a.Operator, b.Operator) })
}
