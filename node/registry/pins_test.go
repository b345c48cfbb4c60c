package registry_test

import (
	"testing"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

func TestPins_FollowTheLifeOfARelease(t *testing.T) {
	d := newDesk()
	expect := func(version string, pinnable, takesRounds bool) {
		t.Helper()
		if p, r := d.state.Pinnable("reels", version) != nil, d.state.TakesRounds(d.state.Release("reels", version)); p != pinnable || r != takesRounds {
			t.Errorf("%s can be pinned: %t; it takes rounds: %t", version, p, r)
		}
	}
	d.rules = 4
	d.live(t, 1)
	d.approved(t, 2)
	d.must(t, "ben", move("reels", 2, registry.Canary))
	expect("1.2.0", false, true)
	d.must(t, "ben", move("reels", 2, registry.Live))
	expect("1.1.0", true, false)
	d.refused(t, "ben", move("reels", 1, registry.Retired), registry.CodeWrongState) // as v0.4.0 does

	d.rules = 5
	d.must(t, "nova", registry.Op{PutOperator: &registry.PutOperator{Summary: "pin", Profile: wallet.EncodeOp(&wallet.Operator{Operator: "nova", Settings: &wallet.OperatorSettings{
		Revision: 1, Catalogue: &wallet.OperatorCatalogue{Games: []wallet.OfferedGame{{Game: "reels", Version: "1.1.0"}}},
	}})}})
	d.approved(t, 3)
	d.must(t, "ben", move("reels", 3, registry.Live))
	d.must(t, "ben", move("reels", 3, registry.RolledBack))
	expect("1.1.0", true, true)
	expect("1.3.0", false, false)
	d.must(t, "ben", move("reels", 2, registry.Retired))
	expect("1.1.0", true, false)
	d.approved(t, 4)
	d.must(t, "ben", move("reels", 4, registry.Live))
	expect("1.1.0", true, true)
	d.must(t, "ben", move("reels", 1, registry.Retired))
	expect("1.1.0", false, false)
	if mustDesired(t, d).Seq != d.state.Seq() || len(d.state.Replaced("reels")) != 0 {
		t.Error("the shards would keep the withdrawn release")
	}
}

// A replica of rules 9 cannot decode such a profile, so all others must refuse it too.
func TestPutOperator_PausedGamesNeedRules10(t *testing.T) {
	paused := &wallet.OperatorCatalogue{Games: []wallet.OfferedGame{{Game: "reels", Paused: true}}}
	profile := &wallet.Operator{Operator: "nova", Settings: &wallet.OperatorSettings{Revision: 1, Catalogue: paused}}
	put := &registry.PutOperator{Summary: "pause", Profile: wallet.EncodeOp(profile)}
	for rules, want := range map[int]bool{9: false, 10: true} {
		state, res := registry.NewState().Apply(&registry.Op{ID: "1", Version: rules, Person: "nova", PutOperator: put})
		if got := state.Operator("nova").HasPausedGames(); got != want || (res.Refusal == nil) != want {
			t.Errorf("rules %d: stored %t, with the refusal %v", rules, got, res.Refusal)
		}
	}
}
