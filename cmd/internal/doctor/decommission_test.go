package doctor_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func (c *cluster) rotatedKeys(name string) int {
	files, err := filepath.Glob(filepath.Join(c.configs[name].Data, keystore.Folder, "*.key"))
	c.must(err)
	return len(files)
}

func TestDecommission_EndsAVotersRightsUntilItJoins(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := planCluster(t, threeRegions, nil)
		for name, cfg := range c.configs {
			cfg.Keys.Authority = "" // the node's return must need no new certificate
			c.configs[name] = cfg
		}
		c.run(threeRegions)
		c.want(0, "ap-1 can be stopped", "cluster decommission ap-1")
		c.want(0, "is not a voter", "cluster decommission ap-1")
		c.want(0, "", "cluster rotate seeds --person ann")
		<-time.After(5 * time.Second) // a node fetches keys once a second
		if c.rotatedKeys("eu-1") != 1 || c.rotatedKeys("ap-1") != 0 {
			t.Fatalf("eu-1 has %d new keys, and the decommissioned node %d", c.rotatedKeys("eu-1"), c.rotatedKeys("ap-1"))
		}

		c.stop("ap-1")
		c.must(os.RemoveAll(c.configs["ap-1"].Data))
		<-time.After(2 * noticeTime)
		path, joined := filepath.Join(filepath.Dir(c.file), "nodes", "ap-1", "node.yaml"), make(chan struct{})
		go func() {
			defer close(joined)
			c.want(0, "ap-1 votes in the registry", "cluster join --timeout 5m --config "+path)
		}()
		patience.Until(t, "join: true", func() bool {
			cfg, err := config.Read(path)
			c.configs["ap-1"] = cfg
			return err == nil && cfg.Registry.Join
		})
		c.must(c.start("ap-1"))
		<-joined
		patience.Until(t, "the new key", func() bool { return c.rotatedKeys("ap-1") == 1 })
		c.stop("us-1")
		patience.NoError(t, "ap-1 completes the quorum", c.commit)
	})
}

func TestDecommission_EndsRenewals(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions)
		c.want(1, "", "cluster decommission ap1")
		c.want(0, "", "cluster decommission ap-1")
		c.want(0, "is not a voter", "cluster decommission ap-1")
		c.want(1, "invite another voter", "cluster activate --dry-run") // ap-1 still runs, but is no member
		c.want(0, "", "cluster rotate authority --person ann")
		var trust struct {
			Events []struct{ Action, About string }
		}
		c.ask(&trust, "cluster", "trust")
		renewed := ""
		for _, e := range trust.Events {
			if e.Action == keystore.ActionRenewed {
				renewed += e.About
			}
		}
		if !strings.Contains(renewed, "eu-1") || strings.Contains(renewed, "ap-1") {
			t.Errorf("the certificates of %q were renewed", renewed)
		}
	})
}
