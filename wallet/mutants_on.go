//go:build mutants

package wallet

// See mutants_off.go. These variables must be set before the first shard is created,
// and are read-only afterwards.
var (
	mutantNoDedupe            bool
	mutantSnapshotWithoutKeys bool
	mutantLocalRandomness     bool
	mutantMapOrder            bool
	mutantLocalClock          bool
	mutantModuleSwap          bool
	mutantLostFraction        bool
	mutantRounding            bool
	mutantStaleEvaluation     bool
	mutantLeaderRoundID       bool
	mutantPlayAfterCancel     bool
	mutantStaleKeyCheck       bool
	mutantForgottenReversal   bool
	mutantUnreservedPayout    bool
	mutantForgottenUnblock    bool

	mutantNow  func() int64
	mutantRoll func(n int64) int64
)

// Mutants returns the flags of this package's deliberate bugs by name. Some of the
// bugs need a clock or randomness, which the package must not import. nowMS reads the
// replica's clock, and roll returns a random number in [0, n).
func Mutants(nowMS func() int64, roll func(n int64) int64) map[string]*bool {
	mutantNow, mutantRoll = nowMS, roll
	return map[string]*bool{
		"no-dedupe":               &mutantNoDedupe,
		"snapshot-without-keys":   &mutantSnapshotWithoutKeys,
		"local-randomness":        &mutantLocalRandomness,
		"map-order":               &mutantMapOrder,
		"local-clock":             &mutantLocalClock,
		"module-swap":             &mutantModuleSwap,
		"lost-fraction":           &mutantLostFraction,
		"rounding":                &mutantRounding,
		"stale-evaluation":        &mutantStaleEvaluation,
		"leader-round-id":         &mutantLeaderRoundID,
		"play-after-cancellation": &mutantPlayAfterCancel,
		"stale-key-check":         &mutantStaleKeyCheck,
		"forgotten-reversal":      &mutantForgottenReversal,
		"unreserved-payout":       &mutantUnreservedPayout,
		"forgotten-unblock":       &mutantForgottenUnblock,
	}
}

// ReadNow serves a read without going through the log. It returns nil if the wallet
// does not exist.
func (s *Shard) ReadNow(o *Read) *Result {
	res, err := o.apply(s)
	if err != nil {
		return nil
	}
	return res
}
