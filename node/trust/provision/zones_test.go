package provision

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadPlan_Zones(t *testing.T) {
	const plan = `
cluster: prod
operators: [{id: acme, jurisdiction: MT}]
nodes:
  - {node: edge, region: eu, zone: %q, address: "10.0.0.1:7443"}
  - {node: eu-1, region: eu, zone: %q, address: "10.0.0.2:7443"}
  - {node: eu-2, region: eu, zone: %q, address: "10.0.0.3:7443"}
  - {node: us-1, region: us, zone: %q, address: "10.0.0.4:7443"}
  - {node: us-2, region: us, address: "10.0.0.5:7443"}
  - {node: ap-1, region: ap, address: "10.0.0.6:7443"}
voters: [eu-1, eu-2, us-1, us-2, ap-1]
`
	for name, test := range map[string]struct {
		zones   []any
		refusal string
	}{
		"none":                    {zones: []any{"", "", "", ""}},
		"an edge beside a voter":  {zones: []any{"a", "a", "b", ""}},
		"one name in two regions": {zones: []any{"", "a", "b", "a"}},
		"two voters in one":       {[]any{"", "a", "a", ""}, "nodes[2].zone: eu-1 votes in a of eu already"},
		"no name":                 {[]any{"a b", "", "", ""}, `nodes[0].zone: "a b" is not a name`},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "plan.yaml")
			if err := os.WriteFile(path, fmt.Appendf(nil, plan, test.zones...), 0o600); err != nil {
				t.Fatal(err)
			}
			got, err := ReadPlan(path)
			if (err == nil) != (test.refusal == "") || !strings.Contains(fmt.Sprint(err), test.refusal) {
				t.Fatalf("%v, want the refusal %q", err, test.refusal)
			}
			if err == nil && got.Nodes[1].Zone != test.zones[1] {
				t.Errorf("eu-1 is in zone %q, want %q", got.Nodes[1].Zone, test.zones[1])
			}
		})
	}
}
