package provision

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/node/config"
)

func TestReadPlan_Browser(t *testing.T) {
	const games = "https://*.games.example"
	read := func(replace ...string) (Plan, error) {
		path := filepath.Join(t.TempDir(), "plan.yaml")
		if err := os.WriteFile(path, []byte(strings.NewReplacer(replace...).Replace(`
cluster: prod
operators: [{id: acme, jurisdiction: MT}]
browser: {games_url: "`+games+`", cert: c.pem, key: k.pem}
nodes:
  - {node: eu-1, region: eu, address: "10.0.0.2:7443", browser: "https://eu.example:8443"}
  - {node: us-1, region: us, address: "10.0.0.4:7443"}
  - {node: ap-1, region: ap, address: "10.0.0.6:7443"}
`)), 0o600); err != nil {
			t.Fatal(err)
		}
		return ReadPlan(path)
	}
	plan, err := read()
	if err != nil {
		t.Fatal(err)
	}
	got := []config.Browser{plan.Nodes[0].Config.Browser, plan.Nodes[1].Config.Browser}
	if diff := cmp.Diff([]config.Browser{{GamesURL: games, Address: "0.0.0.0:8443", Cert: "c.pem", Key: "k.pem"}, {GamesURL: games}}, got); diff != "" {
		t.Error(diff)
	}
	for _, c := range []struct{ from, to, want string }{
		{games, "https://eu.example:8443", "serves the console"},
		{games, "https://*.example:8443", "serves the console"},
		{games, "http://games.example", "is not an origin"},
		{games, "https://games.example/", "is not an origin"},
		{games, "https://games.example:443", "is not an origin"},
		{", cert: c.pem", "", "browser.cert"},
		{`, browser: "https://eu.example:8443"`, "", "no node serves browsers"},
	} {
		if _, err := read(c.from, c.to); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("with %q instead of %q: got %v, want %q", c.to, c.from, err, c.want)
		}
	}
}
