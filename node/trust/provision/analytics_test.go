package provision

import (
	"os"
	"path/filepath"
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
