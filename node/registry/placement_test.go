package registry

import (
	"reflect"
	"testing"

	"github.com/edgereel/edgereel/node/shards/placement"
)

func TestPlace_SlotsAreGivenOnce(t *testing.T) {
	voters := []string{"a"}
	first := &placement.Placement{Cluster: "c", Seq: 1, Shards: []placement.Shard{{ID: 1, Voters: voters}, {ID: 2, Voters: voters, Slots: []int{7}}}}
	s, res := NewState().Apply(&Op{Version: actorRules, ID: "first", Person: "node a", Place: &Place{Next: *first}})
	if res.Refusal != nil {
		t.Fatal(res.Refusal)
	}
	for name, edit := range map[string]func(*placement.Placement){
		"an old version":    func(p *placement.Placement) { p.Seq-- },
		"a dropped shard":   func(p *placement.Placement) { p.Shards = p.Shards[:1] },
		"other slots":       func(p *placement.Placement) { p.Shards[1].Slots = []int{8} },
		"a second creation": func(p *placement.Placement) { p.Shards[1].Creating = true },
		"a slot given twice": func(p *placement.Placement) {
			p.Shards = append(p.Shards, placement.Shard{ID: 3, Voters: voters, Slots: []int{7}})
		},
		"a move": func(p *placement.Placement) { p.Shards[1].Voters[0] = "b" },
	} {
		next := first.Clone()
		next.Seq++
		edit(next)
		if _, res := s.Apply(&Op{Version: actorRules, ID: "next", Person: "node a", Place: &Place{Next: *next}}); (res.Refusal == nil) != (name == "a move") {
			t.Errorf("%s: %v", name, res.Refusal)
		}
	}
	snapshot, _ := s.forLearner(newestRules)
	if restored, err := Restore(snapshot); err != nil || !reflect.DeepEqual(restored.Placement(), first) {
		t.Errorf("the snapshot %s lacks the placement: %v", snapshot, err)
	}
}
