package processes

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// operatorName is the ID of the operator that the cluster starts with.
const operatorName = "house"

// member holds a node's name, addresses and directory.
type member struct {
	name, region string
	// real is the address that the node listens on, front is the proxy address
	// advertised to peers and players, and admin is the node's admin HTTP address.
	real, front, admin netip.AddrPort
	dir                string
	spare              bool
	// env has the settings that its node.yaml lacks.
	env []string
}

func (m *member) logFile() string { return filepath.Join(m.dir, "node.log") }

// plan assigns names and free ports to the nodes.
func plan(cfg Config) ([]*member, error) {
	if len(cfg.Regions) == 0 || len(cfg.Regions) != len(cfg.Nodes) {
		return nil, errors.New("a cluster needs regions, and a number of nodes for each")
	}
	target := scenario.Target{Regions: cfg.Regions, Nodes: cfg.Nodes}
	nodes := target.Members()
	founders := len(nodes)
	if cfg.Spares {
		nodes = append(nodes, target.Spares()...)
	}
	port, err := provision.FreePorts(3 * len(nodes))
	if err != nil {
		return nil, err
	}
	members := make([]*member, 0, len(nodes))
	for i, n := range nodes {
		m := &member{name: n.Node, region: n.Region, dir: provision.Folder(cfg.Dir).Node(n.Node), spare: i >= founders}
		for _, addr := range []*netip.AddrPort{&m.real, &m.front, &m.admin} {
			*addr = netip.AddrPortFrom(netip.MustParseAddr(provision.Loopback), uint16(port))
			port++
		}
		members = append(members, m)
	}
	return members, nil
}

// files writes the configuration, keys and certificates. Each node is advertised under
// its proxy address.
func (c *Cluster) files() error {
	target := scenario.Target{Regions: c.cfg.Regions, Nodes: c.cfg.Nodes, Spread: c.cfg.Spread, Areas: c.cfg.Areas}
	p := provision.Plan{Cluster: c.cfg.Name, Shards: c.cfg.Shards, Apart: c.cfg.Apart, Voters: func(shard int) []string {
		if shard == 0 {
			return target.Voters()
		}
		return target.ShardVoters(shard)
	}}
	cfg := config.Config{
		Operators: []config.Operator{{ID: operatorName, Jurisdiction: "test", Area: target.AreaOf(c.cfg.Regions[0])}},
		Approvals: config.ApprovalsByName, // without a choice, an upgraded cluster would not activate by itself
		Backup:    c.cfg.Backup,
		Browser:   config.Browser{GamesURL: c.cfg.GamesURL},
		Limits:    config.Limits{RTPMargin: c.cfg.RTPMargin},
		Faults:    config.Faults{Enabled: c.cfg.Faults},

		SeamlessWallets: c.cfg.SeamlessWallets,
	}
	if c.cfg.Collector != "" {
		cfg.Telemetry = config.Telemetry{OTLPEndpoint: c.cfg.Collector, TraceRatio: 1}
	}
	for _, m := range c.members {
		if m.spare {
			continue
		}
		cfg.Addresses = config.Addresses{Public: m.real.String(), Admin: m.admin.String()}
		p.Nodes = append(p.Nodes, provision.Node{
			Peer: config.Peer{Node: m.name, Region: m.region, Mesh: m.front.String(), Public: m.front.String(), Area: target.AreaOf(m.region)}, Config: cfg,
		})
	}
	if len(c.cfg.Areas) > 0 {
		p.Voters = nil // all nodes
		p.PlaceInAreas(p.AllVoters())
	}
	var err error
	if c.made, err = provision.Prepare(provision.Folder(c.cfg.Dir), p, time.Now()); err != nil {
		return err
	}
	if c.issuer, err = c.made.Tokens(); err != nil {
		return fmt.Errorf("issue tokens: %w", err)
	}
	return nil
}

// Certify issues a node certificate with the given lifetime, or with the default
// lifetime if the argument is 0. The node loads the certificate at its next start.
func (c *Cluster) Certify(name string, left time.Duration) error {
	if left == 0 {
		left = provision.CertificateLife
	}
	return c.made.Certify(name, time.Now(), left)
}

// Roots returns the CA certificates that clients must trust.
func (c *Cluster) Roots() (*x509.CertPool, error) { return c.made.Roots(), nil }
