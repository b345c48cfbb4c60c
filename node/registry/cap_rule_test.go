package registry

import (
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestCapRule_AnUpgradedClusterKeepsRule1UntilItSwitches(t *testing.T) {
	s := NewState()
	apply := func(op Op) {
		t.Helper()
		op.ID, op.Person = fmt.Sprint(s.Seq()), "ann"
		next, res := s.Apply(&op)
		snapshot, _ := next.Snapshot()
		var err error
		if s, err = Restore(snapshot); err != nil || res.Refusal != nil {
			t.Fatal(err, res.Refusal)
		}
	}
	if apply(Op{Version: capRules, Found: &Found{}}); s.CapRule() != 2 {
		t.Errorf("a new cluster has cap rule %d", s.CapRule())
	}

	s = NewState()
	for name, tier := range map[string]wallet.JackpotTier{"capped": {CapMinor: 5000}, "uncapped": {OddsMinor: 5000}} {
		tier.Name, tier.RatePPM, tier.SeedMinor = "grand", 5000, 100
		pool := wallet.JackpotPool{ID: "gold", Currency: "EUR", Games: []string{"lines"}, Tiers: []wallet.JackpotTier{tier}}
		profile := &wallet.Operator{Operator: name, Settings: &wallet.OperatorSettings{Revision: 1, JackpotCluster: "c", Jackpots: []wallet.JackpotPool{pool}}}
		apply(Op{Version: pinRules, PutOperator: &PutOperator{Profile: wallet.EncodeOp(profile), Summary: "test"}})
	}
	before := s.Operator("capped")
	if apply(Op{Version: capRules, Found: &Found{}}); s.CapRule() != 1 || wallet.VersionOf(s.Operator("capped")) != 8 {
		t.Errorf("the activation has changed the rule to %d, or the profile", s.CapRule())
	}
	for range 2 {
		apply(Op{Version: capRules, SwitchCaps: &SwitchCaps{}})
	}
	apply(Op{Version: capRules, Found: &Found{}})
	after := s.Operator("capped")
	if pool := after.Jackpots()[0]; s.CapRule() != 2 || pool.CapRule != 2 || pool.Tiers[0] != before.Jackpots()[0].Tiers[0] || after.Revision() != 2 || after.Check() != nil {
		t.Errorf("after the switch, the rule is %d and the settings are %+v", s.CapRule(), after.Settings)
	}
	if other := s.Operator("uncapped"); other.Revision() != 1 || before.Jackpots()[0].CapRule != 0 {
		t.Errorf("the switch has changed %+v or %+v", other.Settings, before.Settings)
	}
	sent, _ := s.forLearner(pinRules)
	if old, err := Restore(sent); err != nil || wallet.VersionOf(old.Operator("capped")) != 8 {
		t.Errorf("an edge of v0.5.0 could not read its copy: %v", err)
	}
}
