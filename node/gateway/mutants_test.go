//go:build mutants

package gateway_test

import (
	"os"

	"github.com/edgereel/edgereel/node/gateway"
)

// See TestLong_RecoveryTestsFindMutants in package chaos/sim/mutants.
func init() {
	if on := gateway.Mutants()[os.Getenv("CHAOS_MUTANT")]; on != nil {
		*on = true
	}
}
