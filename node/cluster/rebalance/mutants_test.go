//go:build mutants

package rebalance_test

import (
	"os"

	"github.com/edgereel/edgereel/consensus"
)

// See TestLong_RecoveryTestsFindMutants in package chaos/sim/mutants.
func init() {
	if on := consensus.Mutants()[os.Getenv("CHAOS_MUTANT")]; on != nil {
		*on = true
	}
}
