//go:build !mutants

package leader

import "github.com/edgereel/edgereel/wallet"

// These flags guard deliberate bugs, which a normal build compiles out. See package chaos/sim/mutants.
const (
	mutantEarlyBet        = false
	mutantPlayAfterCancel = false
	mutantStepID          = false
	mutantDroppedWin      = false
	mutantRedrawnHit      = false
)

func mutantIDOf(*wallet.PlayRequest) wallet.BetID { return wallet.BetID{} }

func mutantRedraw(string, *wallet.Play, *wallet.Evaluation) {}
