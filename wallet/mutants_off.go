//go:build !mutants

package wallet

// Mutants are deliberate bugs, each guarded by one of these flags. In a normal build
// the flags are constants, so the bugs are compiled out. A build with the mutants tag
// can enable one to show that the chaos suite detects it. Package chaos/sim/mutants
// describes them.
const (
	mutantNoDedupe            = false
	mutantSnapshotWithoutKeys = false
	mutantLocalRandomness     = false
	mutantMapOrder            = false
	mutantLocalClock          = false
	mutantModuleSwap          = false
	mutantLostFraction        = false
	mutantRounding            = false
	mutantStaleEvaluation     = false
	mutantLeaderRoundID       = false
	mutantPlayAfterCancel     = false
	mutantStaleKeyCheck       = false
	mutantForgottenReversal   = false
	mutantUnreservedPayout    = false
	mutantForgottenUnblock    = false
)

// mutantNow and mutantRoll are placeholders for the clock and the randomness that some
// mutants use.
func mutantNow() int64         { return 0 }
func mutantRoll(n int64) int64 { return n }
