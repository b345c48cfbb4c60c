package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

func TestOutstanding_CountsEachShardOnce(t *testing.T) {
	// Each argument is one voter's counts of acme's payments in shards 1 and 2, and of nova's rounds.
	diagnose := func(voters ...[3]int) (says []string) {
		c := &cluster{nodes: []Node{{}}}
		for _, n := range voters {
			parser := expfmt.NewTextParser(model.UTF8Validation)
			families, err := parser.TextToMetricFamilies(strings.NewReader(fmt.Sprintf(`# TYPE edgereel_undone_payments gauge
edgereel_undone_payments{operator="acme",shard="1"} %d
edgereel_undone_payments{operator="acme",shard="2"} %d
edgereel_undone_payments{operator="nova",shard="1"} 0
# TYPE edgereel_frozen_rounds gauge
edgereel_frozen_rounds{operator="nova",shard="1"} %d
`, n[0], n[1], n[2])))
			if err != nil {
				t.Fatal(err)
			}
			c.nodes = append(c.nodes, Node{Metrics: &Metrics{after: families}})
		}
		c.outstanding()
		for _, f := range c.found {
			count, _, _ := strings.Cut(f.Says[strings.Index(f.Says, "(")+1:], ")")
			says = append(says, fmt.Sprint(f.State, " ", f.Check, " ", count))
		}
		return says
	}
	if got := diagnose([3]int{}, [3]int{}); got != nil {
		t.Errorf("nothing is outstanding, but doctor says %q", got)
	}
	if got := diagnose([3]int{3, 4, 1}, [3]int{3, 4, 1}, [3]int{}); !slices.Equal(got, []string{"warning payments of acme 7", "warning rounds of nova 1"}) {
		t.Errorf("got %q", got)
	}
}
