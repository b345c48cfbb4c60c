//go:build mutants

package drill_test

import (
	"os"

	"github.com/edgereel/edgereel/chaos/sim/mutants"
)

// See TestLong_DisastersModelFindsMutants in package chaos/sim/mutants.
func init() {
	if name := os.Getenv("CHAOS_MUTANT"); name != "" {
		if err := mutants.Switch(name); err != nil {
			panic(err)
		}
	}
}
