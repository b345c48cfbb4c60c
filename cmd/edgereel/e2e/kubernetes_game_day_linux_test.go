package e2e

import "strings"

// holdGameDay follows the game day guide while the other brand's players play. It stops the
// region with the edges, one of which has never run.
func (c *kubeCluster) holdGameDay() {
	c.selectRegion("ap") // the commands must choose their own context
	regions := strings.NewReplacer("eu-west", "eu", "us-east", "us", "ap-south", "ap")
	c.run(gameDayScript(c.t, "Create a brand for tests"))
	out := c.run(regions.Replace(gameDayScript(c.t, "Stop a voter on Kubernetes")))
	wantOutput(c.t, out, `heal +stop eu-1 \(eu-1 was`, `took back .* wallets\n`, `\npass\. The report is region-stopped/report.html`, "!other players")
	c.awaitHealthy()
	wantOutput(c.t, c.run("edgereel cluster audit-log --operator gameday"), "starts stop-region: stop of eu-1 for", "ended: pass")

	c.selectRegion("eu")
	wantOutput(c.t, c.run("! edgereel-chaos live stop-region.yaml --token chaos.token --kubernetes eu"), "has no pod eu-1", "--inject 'kubectl")
}
