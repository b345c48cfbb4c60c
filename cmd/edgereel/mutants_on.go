//go:build mutants

package main

import (
	"fmt"
	"os"

	"github.com/edgereel/edgereel/chaos/sim/mutants"
)

// A build with the tag mutants has the deliberate bug that $CHAOS_MUTANT names. The variable lacks
// the prefix EDGEREEL_, because edgereel-chaos does not pass such settings on to its nodes.
func init() {
	if name := os.Getenv("CHAOS_MUTANT"); name != "" {
		if err := mutants.Switch(name); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
	}
}
