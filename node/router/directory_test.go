package router

import (
	"slices"
	"testing"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

func TestDirectory_OfAnArea(t *testing.T) {
	founding, err := NewSlotMap([]Shard{{ID: 1, Home: "eu-a"}, {ID: 2, Home: "eu-b"}})
	if err != nil {
		t.Fatal(err)
	}
	p := &placement.Placement{Shards: []placement.Shard{
		{ID: 3, Home: "us-a", Slots: []int{10}}, {ID: 4, Home: "us-b", Slots: []int{11}}, {ID: 5, Home: "us-a", Slots: []int{12}},
	}}
	us := &wallet.OperatorArea{Name: "us", Shards: []uint32{3, 4}}
	if _, err := founding.Directory(us); api.DetailOf(err).GetCode() != "not_here" {
		t.Errorf("a node that lacks the area's shards: %v", err)
	}
	check := func(area *wallet.OperatorArea, first, last uint32, shards int, homes ...string) {
		t.Helper()
		d, err := founding.Placed(p).Directory(area)
		if err != nil || d.Of(127).ID != first || d.Of(128).ID != last || len(d.Shards()) != shards || !slices.Equal(d.Homes(), homes) {
			t.Errorf("the directory of %+v is in %v with the homes %v: %v", area, d.Shards(), d.Homes(), err)
		}
	}
	check(nil, 1, 2, 5, "eu-a", "eu-b", "us-a", "us-b", "us-a")
	p.Areas = placement.Areas{"eu-a": "eu", "eu-b": "eu", "us-a": "us", "us-b": "us"}
	check(nil, 1, 2, 2, "eu-a", "eu-b")
	check(us, 3, 4, 2, "us-a", "us-b", "us-a")
}
