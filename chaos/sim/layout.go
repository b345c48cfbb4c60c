package sim

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"filippo.io/age"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// Names and ports of a simulated cluster.
const (
	clusterName  = "sim"
	operatorName = "acme"
	meshPort     = 7400
	publicPort   = 7443
)

// layout writes the nodes' configuration, keys and certificates.
func (c *Cluster) layout(ctx context.Context) (err error) {
	var backup config.Backup
	if c.cfg.backedUp || c.cfg.briefBackup {
		c.backup = &backupDir{path: filepath.Join(c.cfg.Dir, "backup")}
		if c.backup.key, err = age.GenerateX25519Identity(); err != nil {
			return err
		}
		if err := os.MkdirAll(c.backup.path, 0o700); err != nil {
			return err
		}
		backup = config.Backup{Target: config.Target{URL: c.backup.path}, Recipients: []string{c.backup.key.Recipient().String()}, IntervalSeconds: 1}
		if !c.cfg.backedUp {
			backup.IntervalSeconds, backup.RetentionHours = 0, shortRetention.Hours()
		}
	}
	p := provision.Plan{Cluster: clusterName, Shards: c.cfg.Shards, Apart: true}
	for _, m := range c.members {
		ip := c.addHost(m.Name, m.Region)
		c.network.SetForwarder(m.Name, simnet.Forwarding)
		peer := config.Peer{
			Node: m.Name, Region: m.Region, Mesh: net.JoinHostPort(m.Name, strconv.Itoa(meshPort)), Public: netip.AddrPortFrom(ip, publicPort).String(),
		}
		p.Nodes = append(p.Nodes, provision.Node{Peer: peer, Config: config.Config{
			Addresses: config.Addresses{Public: peer.Public, Mesh: netip.AddrPortFrom(ip, meshPort).String(), Admin: provision.Loopback + ":9"},
			Operators: []config.Operator{{ID: operatorName, Jurisdiction: "test"}},
			Limits:    config.Limits{RTPMargin: "0.1"}, // a wide margin makes release checks fast
			Browser:   config.Browser{GamesURL: "https://*.games.invalid"},
			Raft:      c.cfg.Raft, Telemetry: config.Telemetry{LogLevel: c.cfg.LogLevel}, Backup: backup,
		}})
	}
	if c.cfg.Areas > 0 {
		placeInAreas(&p, continents.Areas[:c.cfg.Areas])
	}
	if from := c.cfg.restoreFrom; from != nil {
		if p, err = from.restore(ctx, p, c.cfg.Dir); err != nil {
			return fmt.Errorf("restore the backup: %w", err)
		}
	}
	if c.made, err = provision.Prepare(provision.Folder(c.cfg.Dir), p, time.Now()); err != nil {
		return err
	}
	for _, m := range c.members {
		if m.config, err = config.LoadWith(c.made.Config(m.Name), nil); err != nil {
			return err
		}
	}
	issuer, err := c.made.Tokens()
	if err == nil {
		c.operatorToken, err = issuer.Operator(operatorName, gateway.AllRoles(), provision.CertificateLife)
	}
	if err != nil {
		return fmt.Errorf("issue the operator's token: %w", err)
	}
	return nil
}
