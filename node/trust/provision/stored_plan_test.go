package provision

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestStoredPlan_GivesEveryNodeItsSettings(t *testing.T) {
	const common = "cluster: prod\napprovals: by-token\nchecks: {suspend_overpaying: true}\noperators: [{id: acme, jurisdiction: MT}]\nvoters: [a, b, c]\n"
	for name, nodes := range map[string]string{
		"defaults and an edge": `storage: {log: bolt}
telemetry: {log_level: warn}
seamless_wallets: [{operator: nova, url: "https://wallet.example", key_file: /absent/nova.key}]
nodes:
  - {node: a, region: eu, address: "192.0.2.1:7443"}
  - {node: b, region: us, address: "192.0.2.2:8443"}
  - {node: c, region: ap, address: "c.example:7443"}
  - {node: d, region: ap, address: "192.0.2.4:7443"}`,
		"containers": `browser: {cert: /absent/tls.crt, key: /absent/tls.key, games_url: "https://*.games.example"}
nodes:
  - {node: a, region: eu, address: "192.0.2.1:443", listen: "0.0.0.0:7443", admin: "0.0.0.0:9100", browser: "https://a.example", browser_listen: "0.0.0.0:8443"}
  - {node: b, region: us, address: "192.0.2.2:444", listen: "0.0.0.0:7443", admin: "0.0.0.0:9100", browser: "https://b.example", browser_listen: "0.0.0.0:8443"}
  - {node: c, region: ap, address: "192.0.2.3:443", listen: "0.0.0.0:7443", admin: "0.0.0.0:9100"}`,
	} {
		t.Run(name, func(t *testing.T) {
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			want, err := parsePlan(name, []byte(common+nodes), false)
			check(err)
			made, err := Prepare(Folder(t.TempDir()), want, time.Now())
			check(err)
			voter, err := made.Load("a")
			check(err)
			stored, err := StoredPlan(&voter, voter.Peers, want.AllVoters())
			check(err)
			got, text, err := ParseStoredPlan(stored, "prod-2")
			check(err)
			if diff := cmp.Diff(want.Nodes, got.Nodes) + cmp.Diff(want.AllVoters(), got.AllVoters()); diff != "" || got.Cluster != "prod-2" {
				t.Errorf("%s\n%s", text, diff)
			}
		})
	}
}
