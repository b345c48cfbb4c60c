package studio

import (
	"context"
	"fmt"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

// smallStake returns a hint if the game's RTP is lower than declared but improves at a
// larger stake. That pattern suggests that the game rounds wins down in an integer
// division, which costs proportionally more at small stakes.
func smallStake(ctx context.Context, g gamelogic.Game, mode string, stakeMinor int64, rtp float64) string {
	x, _ := g.Manifest().Mode(mode)
	if declared, err := strconv.ParseFloat(x.RTP, 64); err != nil || rtp >= declared || g.Manifest().UnitStake != 0 {
		return ""
	}
	const rounds, larger = 10_000, 10_000
	var returned [2]float64
	for i, stake := range []int64{stakeMinor, larger * stakeMinor} {
		// Both runs use the same seed, so they get the same draws.
		res, err := proof.Simulate(ctx, g, proof.SimulateConfig{Mode: mode, StakeMinor: stake, Rounds: rounds})
		if err != nil {
			return "" // the hint is optional
		}
		returned[i] = res.RTP
	}
	if returned[1] <= returned[0] {
		return ""
	}
	return fmt.Sprintf("a stake of %d is too small for this game: its RTP is higher at a stake of %d, where wins are not rounded down; raise stake_multiple_minor until every win is a whole amount",
		stakeMinor, larger*stakeMinor)
}
