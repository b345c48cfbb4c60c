package doctor_test

import (
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestPorts_DoctorNamesAClosedOne(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := planCluster(t, threeRegions, nil)
		for i, name := range threeRegions {
			cfg := c.configs[name]
			cfg.Browser = config.Browser{Address: fmt.Sprint("127.0.0.1:", 8000+i), Cert: cfg.Identity.Cert, Key: cfg.Identity.Key}
			cfg.Peers[i].Browser = "https://" + cfg.Browser.Address
			c.configs[name] = cfg
		}
		c.run(threeRegions)
		c.match(c.doctor(), "!port of")
		c.faults.Store("closed "+c.address("us-1"), nil)
		c.faults.Store("closed 127.0.0.1:8000", nil)
		c.match(c.doctor(), "API port of us-1 +the node runs, but 127.0.0.1:7002 is closed on TCP", "browser port of eu-1 .* 127.0.0.1:8000 .* browsers",
			"!API port of (eu|ap)", "!browser port of (us|ap)")
	})
}
