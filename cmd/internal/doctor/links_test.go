package doctor_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// onContinents gives the links that profile, and applies change to the paths that lead to ap-1.
func (c *cluster) onContinents(change func(*simnet.Path)) {
	for i, from := range threeRegions {
		for j, to := range threeRegions {
			path := continents.Path(i, j)
			if to == "ap-1" && change != nil {
				change(&path)
			}
			loopback.SetPath(c.t, c.address(from), c.address(to), path)
		}
	}
}

// match checks a text against patterns. Those that begin with ! must not match.
func (c *cluster) match(text string, patterns ...string) {
	c.t.Helper()
	for _, pattern := range patterns {
		if bare, negated := strings.CutPrefix(pattern, "!"); regexp.MustCompile(bare).MatchString(text) == negated {
			c.t.Errorf("want %q in:\n%s", pattern, text)
		}
	}
}

func (c *cluster) doctor() string {
	_, said, _ := c.main("doctor", "--cluster", c.file)
	return said
}

func (c *cluster) linkMetrics() string {
	const name = "eu-1"
	text, err := c.running[name].Telemetry.MetricsText()
	c.must(err)
	return strings.Join(regexp.MustCompile(`(?m)^edgereel_(link|catch_up)_.*\n`).FindAllString(text, -1), "")
}

func TestLinks_OnlyALossyLinkIsReported(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions)
		c.onContinents(nil)
		<-time.After(30 * time.Second)
		c.faults.Store("silent "+c.address("ap-1"), nil)
		c.stop("ap-1")
		c.must(c.commit())
		<-time.After(30 * time.Second)
		c.match(c.linkMetrics(), `round_trip_seconds{peer="us-1"} 0\.0[78]`, "!ap-1")
		c.faults.Clear()
		c.must(c.start("ap-1"))
		<-time.After(30 * time.Second)
		c.match(c.doctor(), "!network", `fine +links of us-1 +to ap-1 2[01]\d\.\d ms, loss >= 0\.[0-2]\d%.*to eu-1 [78]\d\.\d ms`)

		c.onContinents(func(p *simnet.Path) { p.Loss = 0.1 })
		<-time.After(2 * time.Minute)
		c.match(c.doctor(), "losing packets: eu-1 to ap-1 .*; us-1 to ap-1", "!-1 to (eu|us)-1", `!\bdisk\b`)
		c.match(c.linkMetrics(), `lossy{peer="ap-1"} 1`, `lossy{peer="us-1"} 0`, `loss_ratio{peer="ap-1"} 0\.0`)
	})
}
