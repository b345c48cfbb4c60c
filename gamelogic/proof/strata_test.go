package proof_test

import (
	"context"
	"math"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/testkit/tier"
)

// reels pay 25 stakes where each of the first three stops at one of six places, and one
// where the fourth does: 25 × 0.027 + 0.3 of what is staked.
type reels struct{}

func (reels) Digest() [32]byte { return [32]byte{1} }

func (reels) Manifest() *gamelogic.Manifest {
	return &gamelogic.Manifest{
		StakeMultipleMinor: 1, Actions: []gamelogic.Action{{ID: 1, Name: "spin"}},
		Modes: []gamelogic.Mode{{Name: "base", CostX100: 100, RTP: "0.975", MaxWinX: 26}},
	}
}

func (g reels) Play(_ context.Context, s gamelogic.Step) (out gamelogic.Outcome, err error) {
	if err := s.Draws.Claim(g.Digest()); err != nil {
		return out, err
	}
	var stops [5]uint32
	for i := range stops {
		if stops[i], err = s.Draws.Draw(20); err != nil {
			return out, err
		}
	}
	if stops[0] < 6 && stops[1] < 6 && stops[2] < 6 {
		out.WinMinor = 25 * s.StakeMinor
	}
	if stops[3] < 6 {
		out.WinMinor += s.StakeMinor
	}
	out.Closed = true
	return out, nil
}

func (g reels) Replay(ctx context.Context, s gamelogic.Step) (gamelogic.Outcome, error) {
	return g.Play(ctx, s)
}

// Rounds that are drawn in strata tell the return more exactly than as many others, and
// what they say of their exactness holds.
func TestSimulate_Strata(t *testing.T) {
	tier.CI(t)
	const truth = 0.975
	cfg := proof.SimulateConfig{Mode: "base", StakeMinor: 1, Rounds: 4*proof.BlockRounds + 1000}
	plain, err := proof.Simulate(t.Context(), reels{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	runs, missed, sum, width := tier.Size(20, 100), 0, 0.0, 0.0
	cfg.Strata = true
	for seed := range runs {
		cfg.Seed = uint64(seed)
		res, err := proof.Simulate(t.Context(), reels{}, cfg)
		if err != nil {
			t.Fatal(err)
		}
		if res.RTPCI99[0] > truth || res.RTPCI99[1] < truth {
			missed++
		}
		sum, width = sum+res.RTP-truth, width+(res.RTPCI99[1]-res.RTPCI99[0])/float64(runs)
	}
	alone := plain.RTPCI99[1] - plain.RTPCI99[0]
	t.Logf("%d of %d intervals miss the return; they are %.5f wide, %.5f without strata", missed, runs, width, alone)
	if 20*missed > runs {
		t.Errorf("%d of %d intervals miss the return", missed, runs)
	}
	if width > 0.8*alone {
		t.Errorf("an interval is %.5f wide, that of as many other rounds %.5f", width, alone)
	}
	// All runs together are nearer still: nothing draws them to one side.
	if off := math.Abs(sum) / float64(runs); off > width/math.Sqrt(float64(runs)) {
		t.Errorf("%d runs return %.6f too much or too little", runs, off)
	}
}
