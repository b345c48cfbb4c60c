//go:build mutants

package leader

import (
	"crypto/sha256"
	"fmt"

	"github.com/edgereel/edgereel/wallet"
)

// See mutants_off.go. These variables are set before the first node is created.
var mutantEarlyBet, mutantPlayAfterCancel, mutantStepID, mutantDroppedWin bool

// Mutants returns the switches for this package's deliberate bugs, by name.
func Mutants() map[string]*bool {
	return map[string]*bool{
		"early-bet": &mutantEarlyBet, "play-after-cancellation": &mutantPlayAfterCancel, "bet-id-from-step": &mutantStepID, "dropped-win": &mutantDroppedWin,
	}
}

// mutantIDOf returns the same id for every attempt at a step.
func mutantIDOf(step *wallet.PlayRequest) wallet.BetID {
	sum := sha256.Sum256(fmt.Append(nil, step.Wallet, step.Session, step.Step))
	return wallet.BetID(sum[:16])
}
