package tune

import (
	"math"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
)

// Another variant's weights may never give the maximum win, so its rounds must not narrow the interval.
func TestAfter_AllowsForUnseenEventsInAVariantsOwnRounds(t *testing.T) {
	manifest := &gamelogic.Manifest{UnitStake: 100, Actions: []gamelogic.Action{{ID: 1}}}
	m := newMode(manifest, gamelogic.Mode{CostX100: 100, MaxWinX: 500})
	const variants = 8
	m.size = variants * 1000
	var agreeing estimate
	for range replicates {
		m.replicates = append(m.replicates, replicate{means: make([]float64, variants)})
		agreeing = append(agreeing, []float64{0.5})
	}
	chance := math.Log(200) / (1000 * replicates)
	for figure, want := range map[Figure]float64{RTP: 500 * chance, HitFrequency: chance, Feature: chance} {
		if got := m.after(agreeing, figure, nil).Half; math.Abs(got/want-1) > 1e-6 {
			t.Errorf("the %s has half a width of %g, want %g", figure, got, want)
		}
	}
}
