package studio

import (
	"context"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
)

// divides pays nine tenths of the stake, each time or never.
type divides struct{ whole bool }

func (divides) Digest() [32]byte { return [32]byte{1} }

func (divides) Manifest() *gamelogic.Manifest {
	return &gamelogic.Manifest{
		StakeMultipleMinor: 1, Actions: []gamelogic.Action{{ID: 1, Name: "spin"}},
		Modes: []gamelogic.Mode{{Name: "base", CostX100: 100, RTP: "0.95", HitFrequency: "1.0", MaxWinX: 1}},
	}
}

func (g divides) Play(_ context.Context, s gamelogic.Step) (gamelogic.Outcome, error) {
	if err := s.Draws.Claim(g.Digest()); err != nil {
		return gamelogic.Outcome{}, err
	}
	out := gamelogic.Outcome{Closed: true, WinMinor: s.StakeMinor * 9 / 10}
	if g.whole {
		out.WinMinor = 0
	}
	return out, nil
}

func (g divides) Replay(ctx context.Context, s gamelogic.Step) (gamelogic.Outcome, error) {
	return g.Play(ctx, s)
}

func TestSmallStake(t *testing.T) {
	if hint := smallStake(t.Context(), divides{}, "base", 1, 0); !strings.Contains(hint, "raise stake_multiple_minor") {
		t.Errorf("of a game whose division leaves nothing it says %q", hint)
	}
	if hint := smallStake(t.Context(), divides{}, "base", 10, 0.9); hint != "" {
		t.Errorf("of a stake that divides it says %q", hint)
	}
	if hint := smallStake(t.Context(), divides{whole: true}, "base", 1, 0); hint != "" {
		t.Errorf("of a game that never pays it says %q", hint)
	}
}
