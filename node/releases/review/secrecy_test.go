package review

import (
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestReferenceGames_NeedNoSecrecy(t *testing.T) {
	tier.CI(t)
	var cfg gamelogic.HostConfig
	for _, digest := range referenceModules() {
		cfg.Allow = append(cfg.Allow, digest)
	}
	host, err := gamelogic.NewHost(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer host.Close()
	for _, g := range games.All() {
		m, err := host.Load(t.Context(), g.Wasm)
		if err != nil {
			t.Fatal(err)
		}
		if hasNoChoices(m) {
			continue
		}
		for _, mode := range m.Manifest().Modes {
			x, err := proof.Exact(t.Context(), m, proof.ExactConfig{Mode: mode.Name, StakeMinor: 10})
			if err != nil {
				t.Fatal(err)
			}
			if p := x.Playable; p != nil && p.Optimal.Cmp(p.InformedOptimal) != 0 {
				t.Errorf("%s, mode %s: a player who knows the state gets %s instead of %s", g.ID, mode.Name, p.InformedOptimal, p.Optimal)
			}
		}
	}
}
