//go:build mutants

package sim

import (
	"maps"

	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/router"
)

// Mutants returns the variables that enable deliberate bugs in the node's code, keyed
// by the bug's name. See package mutants.
func Mutants() map[string]*bool {
	all := router.Mutants()
	maps.Copy(all, membership.Mutants())
	maps.Copy(all, leader.Mutants())
	maps.Copy(all, registry.Mutants())
	maps.Copy(all, gateway.Mutants())
	return all
}
