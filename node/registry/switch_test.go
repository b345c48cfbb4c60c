package registry

import (
	"fmt"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestRules9_SwitchTheDrawsAndTheCapRule(t *testing.T) {
	tiers := []wallet.JackpotTier{{Name: "mini", RatePPM: 5000, SeedMinor: 1000, CapMinor: 1500}, {Name: "grand", RatePPM: 2500, SeedMinor: 50_000, CapMinor: 550_000}}
	for name, test := range map[string]struct {
		history []int
		tiers   []wallet.JackpotTier
		lowers  bool
		logged  []string
	}{
		"founded by v0.4.0":           {[]int{alarmRules, capRules}, tiers, false, []string{actionDrawsChanged, actionCapsChanged}},
		"founded by v0.6.0":           {[]int{capRules}, tiers, true, []string{actionCapsChanged}},
		"founded by v0.6.0, one tier": {[]int{capRules}, tiers[:1], false, []string{actionCapsChanged}},
		"founded by v0.8.0":           {[]int{MinRules}, tiers, false, nil},
	} {
		s := NewState()
		apply := func(op Op) {
			t.Helper()
			op.ID, op.Person = fmt.Sprint(s.Seq()), "ann"
			next, res := s.Apply(&op)
			snapshot, _ := next.Snapshot()
			var err error
			if s, err = Restore(snapshot); err != nil || res.Refusal != nil {
				t.Fatal(name, err, res.Refusal)
			}
		}
		for _, rules := range test.history {
			apply(Op{Version: rules, Found: &Found{}})
		}
		pool := wallet.JackpotPool{ID: "gold", Currency: "EUR", Games: []string{"lines"}, Tiers: test.tiers}
		s.SetCapRule(&pool)
		profile := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: 1, JackpotCluster: "c", Jackpots: []wallet.JackpotPool{pool}}}
		apply(Op{Version: s.rules, PutOperator: &PutOperator{Profile: wallet.EncodeOp(profile), Summary: "test"}})
		algorithm, rule := s.DrawAlgorithm(), s.CapRule()
		if apply(Op{Version: MinRules, Found: &Found{}}); s.DrawAlgorithm() != algorithm || s.CapRule() != rule || s.SwitchMayLowerRTP() != test.lowers {
			t.Errorf("%s: the floor has algorithm %d and rule %d, and an RTP may fall: %t", name, s.DrawAlgorithm(), s.CapRule(), s.SwitchMayLowerRTP())
		}
		before := s.EventCount()
		for range 2 {
			apply(Op{Version: switchRules, Found: &Found{}})
		}
		after := s.Operator("acme")
		if pool := after.Jackpots()[0]; s.DrawAlgorithm() != 2 || s.CapRule() != 3 || pool.CapRule != 3 || !slices.Equal(pool.Tiers, test.tiers) || s.SwitchMayLowerRTP() {
			t.Errorf("%s: after the switch, the algorithm is %d, the rule %d and the pool %+v", name, s.DrawAlgorithm(), s.CapRule(), pool)
		}
		var logged []string
		for event := range s.Events(before) {
			logged = append(logged, event.Action)
		}
		if !slices.Equal(logged, test.logged) || after.Revision() != uint64(1+min(len(logged), 1)) {
			t.Errorf("%s: the audit log has %q, and the profile revision %d", name, logged, after.Revision())
		}
		sent, _ := s.forLearner(MinRules)
		if old, err := Restore(sent); err != nil || old.rules != MinRules || old.DrawAlgorithm() != 2 || old.CapRule() != 3 {
			t.Errorf("%s: an edge of v0.8.0 gets %s: %v", name, sent, err)
		}
	}
}
