//go:build mutants

package sim

import (
	"maps"

	"github.com/edgereel/edgereel/node/membership"
	"github.com/edgereel/edgereel/node/router"
)

// Mutants returns the switches of the node-level mutants, by name.
func Mutants() map[string]*bool {
	all := router.Mutants()
	maps.Copy(all, membership.Mutants())
	return all
}
