package registry

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

// areaRules are the first rules with areas.
const areaRules = 7

func TestOperator_KeepsItsArea(t *testing.T) {
	state, ops := NewState(), 0
	apply := func(op Op) *Refusal {
		ops++
		op.Version, op.ID, op.Person = areaRules, fmt.Sprint("op-", ops), "ann"
		next, res := state.Apply(&op)
		state = next
		return res.Refusal
	}
	put := func(name string, area *wallet.OperatorArea) *Refusal {
		current := state.Operator(name).Revision()
		profile := &wallet.Operator{Operator: name, Settings: &wallet.OperatorSettings{Revision: current + 1, Area: area}}
		return apply(Op{PutOperator: &PutOperator{Profile: wallet.EncodeOp(profile), Replaces: current, Summary: "test"}})
	}
	eu := &wallet.OperatorArea{Name: "eu", Shards: []uint32{1, 2}}
	placed := placement.Placement{Cluster: "c", Seq: 1, Shards: []placement.Shard{{ID: 1, Voters: []string{"a"}}}, Areas: placement.Areas{"eu-a": "eu"}}
	for _, refusal := range []*Refusal{put("older", nil), apply(Op{Place: &Place{Next: placed}}), put("acme", eu), put("acme", eu)} {
		if refusal != nil {
			t.Fatal(refusal)
		}
	}
	for i, refusal := range []*Refusal{
		put("older", eu), put("acme", nil), put("acme", &wallet.OperatorArea{Name: "eu", Shards: []uint32{1}}),
		put("new", &wallet.OperatorArea{Name: "eu", Shards: []uint32{2, 1}}), put("new", &wallet.OperatorArea{Name: "eu"}),
	} {
		if refusal == nil {
			t.Errorf("change %d was accepted", i)
		}
	}
	snapshot, _ := state.forLearner(newestRules)
	if learned, err := Restore(snapshot); err != nil || !learned.Operator("acme").Area().Equal(eu) || learned.Placement().Areas == nil {
		t.Errorf("an edge gets %s: %v", snapshot, err)
	}
}

func TestCheckAreas(t *testing.T) {
	for want, history := range map[string][]int{"<nil>": {areaRules}, "draw algorithm 2": {4, areaRules}} {
		state := NewState()
		for i, rules := range history {
			state, _ = state.Apply(&Op{ID: fmt.Sprint(i), Person: "ann", Version: rules, Found: &Found{}})
		}
		if err := state.CheckAreas(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("after the rules %v: %v, want %s", history, err, want)
		}
	}
}
