package trio

import (
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// Identifiers used in the benchmark cluster.
const (
	clusterName  = "bench"
	operatorName = "bench"
	currency     = "EUR"
)

// member holds a node's address and configuration, which persist across restarts.
type member struct {
	name, region string
	address      string
	config       config.Config
}

var regions = [...]string{"eu-west", "us-east", "ap-south"}

// layout writes the nodes' configuration, keys and certificates.
func (c *Cluster) layout() error {
	p := provision.Plan{Cluster: clusterName, Shards: c.cfg.Shards}
	for _, m := range c.members {
		cfg := config.Config{
			// The admin address is a placeholder. The node uses the sockets that
			// Cluster.start passes to it and opens none itself.
			Addresses: config.Addresses{Public: m.address, Admin: provision.Loopback + ":9"},
			Limits:    config.Limits{RTPMargin: "0.1"}, // a wide margin makes release checks fast
			Operators: []config.Operator{{ID: operatorName, Jurisdiction: "demo"}},
			Storage:   config.Storage{Log: c.cfg.Store},
			Backup:    c.backup,
		}
		for _, other := range c.members {
			if other.name != m.name && c.cfg.RTT > 0 {
				cfg.Emulation.Delays = append(cfg.Emulation.Delays, config.Delay{Node: other.name, OneWayMS: Milliseconds(c.cfg.RTT) / 2})
			}
		}
		p.Nodes = append(p.Nodes, provision.Node{Peer: config.Peer{Node: m.name, Region: m.region, Mesh: m.address, Public: m.address}, Config: cfg})
	}
	made, err := provision.Prepare(provision.Folder(c.dir), p, time.Now())
	for i := range c.members {
		if err == nil {
			c.members[i].config, err = config.LoadWith(made.Config(c.members[i].name), nil)
		}
	}
	return err
}
