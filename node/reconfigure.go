package node

import (
	"cmp"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway/traffic"
)

// Reconfigure applies the settings that can change without a restart: the log level,
// the traffic limits, the allowed origins and the seamless wallets.
// next must be a validated configuration.
func (n *Node) Reconfigure(next config.Config) error {
	if err := n.tel.SetLogLevel(next.Telemetry.LogLevel); err != nil {
		return err
	}
	n.gateway.SetLimits(next.Limits.RatePerSecond, next.Limits.Burst, n.trafficLimits(next.Traffic))
	n.maxWait.Store(int64(next.Traffic.MaxWait()))
	n.origins.configure(n.gateway, &next)
	n.casinos.Configure(next.SeamlessWallets)
	cfg := n.cfg
	cfg.Telemetry.LogLevel, cfg.Limits.RatePerSecond, cfg.Limits.Burst = next.Telemetry.LogLevel, next.Limits.RatePerSecond, next.Limits.Burst
	cfg.Traffic, cfg.CORS, cfg.SeamlessWallets = next.Traffic, next.CORS, next.SeamlessWallets
	n.reloaded.Store(&cfg)
	return nil
}

// trafficLimits fills in the unset limits. A voter's memory is mostly for its shards, so only an
// edge derives limits from it.
func (n *Node) trafficLimits(t config.Traffic) config.Traffic {
	if memory := n.opts.MemoryBytes; memory > 0 && !n.cfg.HasRole(config.RoleVoter) {
		t = traffic.FitConnections(t, memory)
		n.log.Info("this edge limits its connections", "memory_bytes", memory, "stream_connections", t.StreamConnections, "http_connections", t.HTTPConnections)
	}
	return t.WithDefaults(n.cfg.Limits.Queue)
}

// configInForce returns the settings of the start, with the changes that Reconfigure has applied.
func (n *Node) configInForce() *config.Config { return cmp.Or(n.reloaded.Load(), &n.cfg) }

// Reload rereads the node's TLS files: its certificate, its private key, the trusted
// CAs and the certificate for browsers. New connections use them immediately, and
// connections to peers that are no longer trusted are closed. If a certificate fails
// to load, the previous one stays in use. It also rereads the keys and CAs of
// seamless wallets.
func (n *Node) Reload() error {
	n.casinos.Reload()
	return n.certificates.Reload(n.ctx)
}
