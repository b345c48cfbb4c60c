//go:build mutants

package leader

import (
	"crypto/sha256"
	"fmt"
	"sync"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// See mutants_off.go. These variables are set before the first node is created.
var mutantEarlyBet, mutantPlayAfterCancel, mutantStepID, mutantDroppedWin, mutantRedrawnHit bool

// Mutants returns the switches for this package's deliberate bugs, by name.
func Mutants() map[string]*bool {
	return map[string]*bool{
		"early-bet": &mutantEarlyBet, "play-after-cancellation": &mutantPlayAfterCancel, "bet-id-from-step": &mutantStepID, "dropped-win": &mutantDroppedWin,
		"redrawn-hit": &mutantRedrawnHit,
	}
}

// mutantIDOf returns the same id for every attempt at a step.
func mutantIDOf(step *wallet.PlayRequest) wallet.BetID {
	sum := sha256.Sum256(fmt.Append(nil, step.Wallet, step.Session, step.Step))
	return wallet.BetID(sum[:16])
}

// mutantHits maps each step with a hit to the node that first drew it.
var mutantHits sync.Map

// mutantRedraw draws from a seed of this node if another leader has drawn the hit before.
func mutantRedraw(node string, play *wallet.Play, ev *wallet.Evaluation) {
	if first, _ := mutantHits.LoadOrStore(mutantIDOf(&play.PlayRequest), node); first != node {
		play.Jackpot = jackpot.Draw(ev.Pool, sha256.Sum256([]byte(node)), ev.ClientSeed, play.Step, ev.CostMinor)
	}
}
