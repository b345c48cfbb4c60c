//go:build mutants

package sim

import (
	"maps"

	"github.com/edgereel/edgereel/node/membership"
	"github.com/edgereel/edgereel/node/router"
)

// Mutants are the seeded faults of nodes by their names.
func Mutants() map[string]*bool {
	all := router.Mutants()
	maps.Copy(all, membership.Mutants())
	return all
}
