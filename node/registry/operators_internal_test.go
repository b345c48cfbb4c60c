package registry

import (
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
}
