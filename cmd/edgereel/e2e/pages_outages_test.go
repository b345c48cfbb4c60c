//go:build unix

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
)

// TestLong_PagesOutages has the console name a hanging analytics service, a lost quorum and a dead area.
func TestLong_PagesOutages(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	analytics, err := exec.CommandContext(t.Context(), clientTool(t, "pgrep"), "-P", fmt.Sprint(c.dev.pid()), "-f", "analytics run").Output()
	if err != nil {
		t.Fatalf("find the analytics service of dev: %v", err)
	}
	h, console := startAreasForBrowsers(t)
	run(c.dev, "outages.test.js",
		"EDGEREEL_TRUSTED_KEYS="+c.trustedKeys(t, "browser")+","+h.trustedKeys(t, "."),
		"EDGEREEL_ANALYTICS_PID="+strings.TrimSpace(string(analytics)),
		"EDGEREEL_AREAS_CONSOLE="+console,
		"EDGEREEL_AREAS_TOKEN="+h.readFile().OperatorToken,
		"EDGEREEL_US_PIDS="+fmt.Sprint(h.hand["us-1"].pid(), h.hand["us-2"].pid(), h.hand["us-3"].pid()),
	)
}

// startAreasForBrowsers starts the areas eu and us with three shards each, and returns the URL of a console.
func startAreasForBrowsers(t *testing.T) (h *hosts, console string) {
	home, nodes := t.TempDir(), strings.Fields("eu-1 eu-2 eu-3 us-1 us-2 us-3")
	h = &hosts{cluster: &cluster{t: t, bin: program(t), home: home, dir: filepath.Join(home, "world"), hand: map[string]*process{}}}
	t.Cleanup(h.showLogs)
	port, err := provision.FreePorts(3 * len(nodes))
	h.must(err)
	plan := fmt.Sprintf("cluster: world\nshards: 6\noperators: [{id: acme, jurisdiction: TEST, area: eu}]\nbrowser: {cert: %s, key: %s}\nnodes:\n", transport.CertFile, transport.KeyFile)
	for i, node := range nodes {
		plan += fmt.Sprintf("  - {node: %s, region: r-%[1]s, area: %s, address: '127.0.0.1:%d', browser: 'https://127.0.0.1:%d'}\n", node, regionOf(node), port+3*i, port+3*i+2)
	}
	write(t, filepath.Join(home, "plan.yaml"), []byte(plan))
	h.ok(h.runAny("cluster", "init", "--plan", "plan.yaml", "--out", "world"))
	for _, node := range nodes {
		h.start(node)
	}
	for _, node := range nodes {
		h.awaitLog(node, "node started")
	}
	return h, fmt.Sprintf("https://127.0.0.1:%d/console", port+2)
}
