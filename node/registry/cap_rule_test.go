package registry

import (
	"bytes"
	"fmt"
	"slices"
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
		t.Errorf("a cluster that v0.6.0 founded has cap rule %d", s.CapRule())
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
}

func TestCapRule_UpToRules8OnlyTheSwitchLeadsToRule3(t *testing.T) {
	const activate = 0
	for _, c := range []struct {
		founded int
		// steps are activations of rules 8, and switches. want has the rule after each.
		steps, want []uint8
		logged      []string
	}{
		{MinRules, []uint8{activate, 2, 3}, []uint8{3, 3, 3}, nil},
		{capRules, []uint8{activate, 2, activate, 3, 2, activate}, []uint8{2, 2, 2, 3, 3, 3}, []string{"3"}},
		{capRules, []uint8{3}, []uint8{3}, []string{"3"}},
		{pinRules, []uint8{activate, 2, activate, 3, 3}, []uint8{1, 2, 2, 3, 3}, []string{"2", "3"}},
		{pinRules, []uint8{activate, 3, activate}, []uint8{1, 3, 3}, []string{"3"}},
	} {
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
			if op.Version < equalShareRules && bytes.Contains(snapshot, []byte("second_caps")) {
				t.Errorf("v0.6.0 could not read %s", snapshot)
			}
		}
		apply(Op{Version: c.founded, Found: &Found{}})
		pool := wallet.JackpotPool{ID: "gold", Currency: "EUR", Games: []string{"lines"}, Tiers: []wallet.JackpotTier{{Name: "grand", RatePPM: 5000, SeedMinor: 100, CapMinor: 5000}}}
		s.SetCapRule(&pool)
		profile := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: 1, JackpotCluster: "c", Jackpots: []wallet.JackpotPool{pool}}}
		apply(Op{Version: c.founded, PutOperator: &PutOperator{Profile: wallet.EncodeOp(profile), Summary: "test"}})
		for i, step := range c.steps {
			apply(map[uint8]Op{
				activate: {Version: MinRules, Found: &Found{}},
				2:        {Version: MinRules, SwitchCaps: &SwitchCaps{}},
				3:        {Version: MinRules, SwitchCaps: &SwitchCaps{Rule: 3}},
			}[step])
			if inPool := max(s.Operator("acme").Jackpots()[0].CapRule, 1); s.CapRule() != c.want[i] || inPool != c.want[i] {
				t.Errorf("%+v: after step %d, the cluster has rule %d, and the pool %d", c, i, s.CapRule(), inPool)
			}
		}
		var logged []string
		for event := range s.Events(0) {
			if event.Action == "cap rule changed" {
				logged = append(logged, event.About)
			}
		}
		if !slices.Equal(logged, c.logged) || s.Operator("acme").Revision() != uint64(1+len(logged)) {
			t.Errorf("%+v: the audit log has %q, and the profile revision %d", c, logged, s.Operator("acme").Revision())
		}
	}
}
