package registry

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestPutOperator_RevisionsSizeAndSnapshots(t *testing.T) {
	state := NewState()
	put := func(name string, replaces uint64) Code {
		profile := &wallet.Operator{Operator: name, Settings: &wallet.OperatorSettings{Revision: replaces + 1, TimeZone: strings.Repeat("x", 32_000)}}
		next, res := state.Apply(&Op{
			Version: actorRules, ID: fmt.Sprint(state.Seq()), Person: "test",
			PutOperator: &PutOperator{Profile: wallet.EncodeOp(profile), Replaces: replaces, Summary: "test"},
		})
		if state = next; res.Refusal != nil {
			return res.Refusal.Code
		}
		return ""
	}
	for i := range 32 {
		if code := put(fmt.Sprint(i), 0); code != "" {
			t.Fatalf("operator %d: %s", i, code)
		}
	}
	before := state
	if got := [...]Code{put("32", 0), put("0", 0), put("0", 2), put("0", 1)}; got != [...]Code{CodeTooMany, CodeStale, CodeStale, ""} {
		t.Errorf("got the codes %q", got)
	}
	if before.Operator("0").Revision() != 1 {
		t.Error("an earlier state has changed")
	}
	snapshot, _ := state.Snapshot()
	if restored, err := Restore(snapshot); err != nil || len(restored.Operators()) != 32 || restored.Operator("0").Revision() != 2 {
		t.Errorf("the snapshot lost operators: %v", err)
	}
	if old, err := state.forLearner(0); err != nil || bytes.Contains(old, []byte(`"operators"`)) {
		t.Errorf("an edge of v0.2.0 cannot decode the registry: %v", err)
	}
}

func TestPutOperator_CurrenciesStayAwayFromOlderNodes(t *testing.T) {
	profile := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{
		Revision: 1, Currencies: []wallet.OperatorCurrency{{Currency: wallet.Currency{Code: "BTC", Exponent: 8}, MinStakeMinor: 1, MaxStakeMinor: 1}},
	}}
	op := &Op{Version: alarmRules, ID: "1", Person: "test", PutOperator: &PutOperator{Profile: wallet.EncodeOp(profile), Summary: "test"}}
	state, res := NewState().Apply(op)
	if res.Refusal != nil || op.rulesNeeded() != alarmRules {
		t.Fatalf("the operation needs rules %d, and returned %v", op.rulesNeeded(), res.Refusal)
	}
	for rules, want := range map[uint32]uint8{actorRules: 6, alarmRules: 7} {
		sent, _ := state.forLearner(rules)
		if learned, err := Restore(sent); err != nil || wallet.VersionOf(learned.Operator("acme")) != want {
			t.Errorf("a node with rules %d did not get a profile of version %d: %v", rules, want, err)
		}
	}
}

func TestPutOperator_Version8StaysAwayFromOlderNodes(t *testing.T) {
	profile := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{
		Revision: 1, Rules: wallet.JurisdictionRules{ConfirmIncreases: true, GameSwitchMS: 1000},
		Catalogue: &wallet.OperatorCatalogue{Games: []wallet.OfferedGame{{Game: "reels", Version: "1"}}},
	}}
	op := &Op{Version: pinRules, ID: "1", Person: "test", PutOperator: &PutOperator{Profile: wallet.EncodeOp(profile), Summary: "test"}}
	state, _ := NewState().Apply(op)
	for rules, want := range map[int]uint8{actorRules: 6, alarmRules: 7, pinRules: 8} {
		sent, _ := state.forLearner(uint32(rules))
		learned, err := Restore(sent)
		if err != nil || learned.rules != rules || wallet.VersionOf(learned.Operator("acme")) != want || learned.CanStore(profile) != (want == 8) {
			t.Errorf("a node with rules %d got %s: %v", rules, sent, err)
		}
	}
	if state.Operator("acme").PinnedVersion("reels") != "1" {
		t.Error("the voter's own profile has changed")
	}
}
