package node

import (
	"cmp"

	"github.com/edgereel/edgereel/node/config"
)

// Reconfigure applies the settings that can change without a restart: the log level,
// the traffic limits, the allowed origins and the seamless wallets.
// next must be a validated configuration.
func (n *Node) Reconfigure(next config.Config) error {
	if err := n.tel.SetLogLevel(next.Telemetry.LogLevel); err != nil {
		return err
	}
	n.gateway.SetLimits(next.Limits.RatePerSecond, next.Limits.Burst, next.Traffic.WithDefaults(n.cfg.Limits.Queue))
	n.maxWait.Store(int64(next.Traffic.MaxWait()))
	n.origins.configure(n.gateway, &next)
	n.casinos.Configure(next.SeamlessWallets)
	cfg := n.cfg
	cfg.Telemetry.LogLevel, cfg.Limits.RatePerSecond, cfg.Limits.Burst = next.Telemetry.LogLevel, next.Limits.RatePerSecond, next.Limits.Burst
	cfg.Traffic, cfg.CORS, cfg.SeamlessWallets = next.Traffic, next.CORS, next.SeamlessWallets
	n.reloaded.Store(&cfg)
	return nil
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
	return n.certificates.Reload()
}
