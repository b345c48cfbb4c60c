package provision

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/config"
)

// planWithAreas has a node for each name. Its area is the first letter, and its region the first two.
func planWithAreas(nodes string) string {
	text := "cluster: prod\noperators: [{id: acme, jurisdiction: MT, area: e}]\nnodes:\n"
	for i, name := range strings.Fields(nodes) {
		text += fmt.Sprintf("  - {node: %s, region: %s, area: %s, address: \"10.0.0.%d:7443\"}\n", name, name[:2], name[:1], i+1)
	}
	return text
}

func TestReadPlan_Areas(t *testing.T) {
	for nodes, registry := range map[string]string{
		"ea eb ec":                          "ea eb ec",
		"ea eb ec ua ub uc":                 "ea ua eb",
		"ea eb ec ua ub uc aa ab ac":        "ea ua aa",
		"ea ea2 eb ec ed ua ub uc aa ab ac": "ea ua aa",
	} {
		plan, err := parsePlan("plan.yaml", []byte(planWithAreas(nodes)), false)
		if err != nil {
			t.Fatalf("%s: %v", nodes, err)
		}
		for _, n := range plan.Nodes {
			cfg := plan.config(n)
			if !slices.Equal(cfg.Registry.Voters, strings.Fields(registry)) || cfg.Registry.Join == slices.Contains(cfg.Registry.Voters, n.Node) || len(cfg.Votes()) == 0 {
				t.Fatalf("%s: %s has the registry %+v and the shards %v", nodes, n.Node, cfg.Registry, cfg.Votes())
			}
			for _, s := range cfg.Shards {
				regions := plan.regions(s.Voters)
				if s.Join || len(regions) != 3 || !slices.Contains(regions, s.Home) || slices.ContainsFunc(regions, func(r string) bool { return r[0] != s.Home[0] }) {
					t.Fatalf("%s: %+v", nodes, s)
				}
			}
		}
	}
}

const thirdSite = "  - {node: x, region: x, address: \"10.0.1.1:7443\"}\n"

func TestReadPlan_ThirdSite(t *testing.T) {
	six := planWithAreas("ea eb ec ua ub uc")
	without, err := parsePlan("plan.yaml", []byte(six), false)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{six + thirdSite, strings.Replace(six, "nodes:\n", "nodes:\n"+thirdSite, 1)} {
		plan, err := parsePlan("plan.yaml", []byte(text), false)
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range plan.Nodes {
			cfg := plan.config(n)
			if !slices.Equal(slices.Sorted(slices.Values(cfg.Registry.Voters)), []string{"ea", "ua", "x"}) || !cfg.HasRole(config.RoleVoter) {
				t.Errorf("%s has the roles %v and the registry %+v", n.Node, cfg.Roles, cfg.Registry)
			}
			if !reflect.DeepEqual(cfg.Shards, without.config(without.Nodes[0]).Shards) {
				t.Errorf("the third site changes the shards of %s to %+v", n.Node, cfg.Shards)
			}
		}
	}
}

func TestReadPlan_RefusedAreas(t *testing.T) {
	six := planWithAreas("ea eb ec ua ub uc")
	for refusal, text := range map[string]string{
		"area u needs voters in 3 regions":             planWithAreas("ea eb ec ua ub ub2"),
		"area e needs voters in 3 regions":             six + "voters: [ea, eb, ua, ub, uc]",
		`voters: "nobody" is not in nodes`:             six + "voters: [nobody]",
		"nodes[3].area: is missing":                    planWithAreas("ea eb ec") + thirdSite,
		"nodes[7].area: is missing":                    six + thirdSite + `  - {node: y, region: y, address: "10.0.1.2:7443"}`,
		"nodes[9].area: is missing":                    planWithAreas("ea eb ec ua ub uc aa ab ac") + thirdSite,
		"a region is in one area":                      six + `  - {node: x, region: ea, area: u, address: "10.0.1.1:7443"}`,
		`operators[0].area: is ""; name the area`:      strings.Replace(six, ", area: e}", "}", 1),
		"operators[0].area: is set, but no node has":   strings.ReplaceAll(planWithAreas("ea eb ec"), "area: e, ", ""),
		"shards: is 3, so ea4 would hold none; raise ": planWithAreas("ea ea2 ea3 ea4 eb ec") + "shards: 3",
	} {
		if _, err := parsePlan("plan.yaml", []byte(text), false); !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("%v, want %q", err, refusal)
		}
	}
}

// A cluster that adopted areas has a brand without one, and may have voters without one.
func TestStoredPlan_Areas(t *testing.T) {
	plan, err := parsePlan("plan.yaml", []byte(planWithAreas("ea eb ec ua ub uc")), false)
	if err != nil {
		t.Fatal(err)
	}
	voter := plan.config(plan.Nodes[0])
	voter.Operators = append(voter.Operators, config.Operator{ID: "older", Jurisdiction: "MT"})
	nodes := append(slices.Clone(voter.Peers), config.Peer{Node: "x", Region: "x", Mesh: "10.0.1.1:7443", Public: "10.0.1.1:7443"})
	stored, err := StoredPlan(&voter, nodes, append(plan.AllVoters(), "x"))
	if err != nil {
		t.Fatal(err)
	}
	got, _, err := ParseStoredPlan(stored, "prod-2")
	if err != nil || len(got.AllVoters()) != 7 || len(got.Voters(0)) != 3 || got.Areas()["ub"] != "u" || len(got.Areas()) != 6 {
		t.Errorf("the stored plan has the areas %v: %v", got.Areas(), err)
	}
}
