//go:build mutants

package wallet

// See mutants_off.go. They are set before the first shard is made, and only read
// after that.
var (
	mutantNoDedupe            bool
	mutantSnapshotWithoutKeys bool
	mutantLocalRandomness     bool
	mutantMapOrder            bool
	mutantLocalClock          bool
	mutantModuleSwap          bool
	mutantRounding            bool
	mutantStaleEvaluation     bool
	mutantLeaderRoundID       bool

	mutantNow  func() int64
	mutantRoll func(n int64) int64
)

// Mutants are the seeded faults of this package by their names. Those that need
// what a wallet may not have get it here: nowMS reads a replica's own clock, roll
// draws from 0 to below n.
func Mutants(nowMS func() int64, roll func(n int64) int64) map[string]*bool {
	mutantNow, mutantRoll = nowMS, roll
	return map[string]*bool{
		"no-dedupe":             &mutantNoDedupe,
		"snapshot-without-keys": &mutantSnapshotWithoutKeys,
		"local-randomness":      &mutantLocalRandomness,
		"map-order":             &mutantMapOrder,
		"local-clock":           &mutantLocalClock,
		"module-swap":           &mutantModuleSwap,
		"rounding":              &mutantRounding,
		"stale-evaluation":      &mutantStaleEvaluation,
		"leader-round-id":       &mutantLeaderRoundID,
	}
}

// ReadNow answers a read outside of an entry, nil where there is no wallet.
func (s *Shard) ReadNow(o *Read) *Result {
	res, err := o.apply(s)
	if err != nil {
		return nil
	}
	return res
}
