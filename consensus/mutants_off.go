//go:build !mutants

package consensus

import "github.com/edgereel/edgereel/wallet"

// Seeded faults, as those of package wallet: constants here, switches in a build
// with the tag mutants.
const (
	mutantStaleRead           = false
	mutantRestoreWithoutEpoch = false
	mutantBlindTransfer       = false
	mutantBlindComparison     = false
	mutantGapAtStop           = false
	mutantHalfLease           = false
)

func mutantRead(*Group, wallet.Op) *wallet.Result { return nil }
