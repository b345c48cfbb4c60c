//go:build !mutants

package consensus

import "github.com/edgereel/edgereel/wallet"

// Deliberate bugs for mutation testing, as in package wallet. They are variables only
// in builds with the tag mutants.
const (
	mutantStaleRead           = false
	mutantRestoreWithoutEpoch = false
	mutantReusedEpoch         = false
	mutantBlindTransfer       = false
	mutantBlindComparison     = false
	mutantGapAtStop           = false
	mutantEarlyPromotion      = false
	mutantHalfLease           = false
)

func mutantRead(*Group, wallet.Op) *wallet.Result { return nil }
