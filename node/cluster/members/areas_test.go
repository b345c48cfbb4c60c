package members

import (
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

func TestDescribeDirectories(t *testing.T) {
	p := &placement.Placement{Shards: []placement.Shard{{ID: 1}, {ID: 2}, {ID: 3, Slots: []int{200}}}}
	configured := []config.Operator{{ID: "first"}, {ID: "edited"}, {ID: "uncreated", Area: "us"}}
	registered := []*wallet.Operator{
		{Operator: "edited"},
		{Operator: "nova", Settings: &wallet.OperatorSettings{Area: &wallet.OperatorArea{Name: "us", Shards: []uint32{3}}}},
	}
	for only, want := range map[string]string{"": "[1 2] [edited first];[3] [nova];", "nova": "[3] [nova];", "first": "[1 2] [first];"} {
		var got string
		for _, d := range describeDirectories(p, configured, registered, only) {
			got += fmt.Sprintf("%v %v;", d.GetShards(), d.GetBrands())
		}
		if got != want {
			t.Errorf("an auditor of %q sees %s, want %s", only, got, want)
		}
	}
}
