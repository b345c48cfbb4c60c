package provision

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/config"
)

func TestPlan_Analytics(t *testing.T) {
	path := filepath.Join(t.TempDir(), "plan.yaml")
	text := `cluster: prod
operators: [{id: acme, jurisdiction: MT}]
nodes:
  - {node: a, region: a, address: "a.example:7443"}
  - {node: b, region: b, address: "b.example:7443"}
  - {node: c, region: c, address: "c.example:7443"}
  - {node: edge, region: c, address: "edge.example:7443"}
voters: [a, b, c]
analytics: {url: "https://analytics.example", secret_file: report.secret}`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	plan, err := ReadPlan(path)
	if err != nil {
		t.Fatal(err)
	}
	made, err := Prepare(Folder(t.TempDir()), plan, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if edge, err := config.Load(made.Config("edge")); err != nil || edge.Analytics.URL != "" {
		t.Errorf("the edge has %+v: %v", edge.Analytics, err)
	}
	member, err := config.Load(made.Config("b"))
	if err != nil {
		t.Fatalf("a voter cannot start without the secret: %v", err)
	}
	for votes, want := range map[bool]config.Analytics{true: {URL: "https://analytics.example", SecretFile: "report.secret"}, false: {}} {
		cfg, err := Joining(member, member.Peers, config.Peer{Node: "d", Region: "c", Mesh: "d.example:7443", Public: "d.example:7443"}, votes)
		if err != nil || cfg.Analytics != want {
			t.Errorf("voter %t inherits %+v: %v", votes, cfg.Analytics, err)
		}
	}
}

func TestPlan_RefusesClearTextReportsExceptInARestore(t *testing.T) {
	path := writeThreeNodePlan(t, `operators: [{id: acme, jurisdiction: MT}]
analytics: {url: "http://analytics.example", secret_file: report.secret}`)
	if _, err := ReadPlan(path); err == nil || !strings.Contains(err.Error(), "analytics.url: must start with https://") {
		t.Errorf("a new cluster: %v", err)
	}
	plan, err := ReadRestorePlan(path)
	if err != nil {
		t.Fatal(err)
	}
	made, err := Prepare(Folder(t.TempDir()), plan, time.Now())
	if err == nil {
		_, err = config.Load(made.Config("a"))
	}
	if err != nil {
		t.Errorf("the voter cannot start: %v", err)
	}
}

func TestPlan_NumbersAreDecimal(t *testing.T) {
	plan, err := ReadPlan(writeThreeNodePlan(t, "shards: 012\noperators: [{id: 007, jurisdiction: DE, min_cycle_ms: 05000}]"))
	if err != nil {
		t.Fatal(err)
	}
	if brand := plan.Nodes[0].Config.Operators[0]; brand.ID != "007" || brand.MinCycleMS != 5000 || plan.Shards != 12 {
		t.Errorf("there are %d shards, and the brand is %+v", plan.Shards, brand)
	}
	_, err = ReadPlan(writeThreeNodePlan(t, "operators: [{id: acme, jurisdiction: DE, min_cycle_ms: 2.5}]"))
	if err == nil || !strings.Contains(err.Error(), "2.5 is not a whole number") {
		t.Errorf("a fraction: %v", err)
	}
}

func writeThreeNodePlan(t *testing.T, settings string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "plan.yaml")
	const nodes = `cluster: prod
nodes:
  - {node: a, region: a, address: "a.example:7443"}
  - {node: b, region: b, address: "b.example:7443"}
  - {node: c, region: c, address: "c.example:7443"}
`
	if err := os.WriteFile(path, []byte(nodes+settings), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
