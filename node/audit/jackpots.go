package audit

import "github.com/edgereel/edgereel/wallet"

// sumsAndPots is like State.Sums, and also returns the jackpot counters at the same sequence.
func sumsAndPots(state State) (head wallet.Head, sums []wallet.Sum, pots wallet.JackpotReport, err error) {
	const firstVersion = 8 // freezing the state of an early version would copy it
	state.View(func(s *wallet.Shard) { head, pots = s.Head(), s.JackpotReport() })
	live, ok := state.(interface{ Freeze() *wallet.Frozen })
	if !ok || head.Version < firstVersion {
		head, sums, err = state.Sums()
		return head, sums, pots, err
	}
	frozen := live.Freeze()
	defer frozen.Release()
	sums, err = frozen.Sums()
	return frozen.Head(), sums, frozen.JackpotReport(), err
}
