package verify

import (
	"testing"

	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/wallet"
)

// The closing record shows that the win is gone, so the house exports the bare seed in its place.
func TestFairness_TheSeedDoesNotReplaceTheClosingRecord(t *testing.T) {
	const step, closing = 2, 3
	h := newHouse(t, samples[0])
	file := h.find()
	list := h.drafts(file)
	list[closing].res.BalanceBeforeMinor -= list[step].res.WinMinor
	list[closing].res.BalanceMinor -= list[step].res.WinMinor
	file = h.sign(file, list)
	h.expect(fairness.Unfair, file, h.module)
	file.Records, file.Seed = file.Records[:closing], h.seed[:]
	h.expect("invalid", file, h.module)
}

func TestFairness_ASessionThatARestoreEndedIsConsistent(t *testing.T) {
	h := newHouse(t, samples[0])
	h.begin()
	round := h.playStep().Round
	h.restore()
	file := h.proofOf(round)
	file.Seed = h.seed[:]
	h.expect(fairness.Consistent, file, h.module)
}

// The house leaves a win to a casino that the wallet does not have, and hides the balance behind
// gaps in the wallet's sequence.
func TestFairness_ASeamlessWalletNeverHasABalance(t *testing.T) {
	const step, closing = 2, 3
	h := newHouse(t, samples[0])
	file := h.find()
	list := h.drafts(file)
	res := list[step].res
	list[closing].res.BalanceBeforeMinor -= res.WinMinor
	list[closing].res.BalanceMinor -= res.WinMinor
	list[closing].res.WalletSeq += 2
	res.WalletSeq, res.BalanceBeforeMinor, res.BalanceMinor = res.WalletSeq+1, 0, 0
	res.Casino = wallet.CasinoResult{Bet: wallet.BetID{1}, BalanceMinor: res.WinMinor}
	list[step].op.(*wallet.Play).Debit.Bet = res.Casino.Bet
	h.expect(fairness.Unfair, h.sign(file, list), h.module)
}
