package node

import "github.com/edgereel/edgereel/node/config"

// Reconfigure takes the keys of a checked configuration that can change live.
func (n *Node) Reconfigure(next config.Config) error {
	if err := n.tel.SetLogLevel(next.Telemetry.LogLevel); err != nil {
		return err
	}
	n.gateway.SetRate(next.Limits.RatePerSecond, next.Limits.Burst)
	n.gateway.SetOrigins(allowedOrigins(&next))
	return nil
}

// Reload takes the certificate, its key and the trusted authorities from their files
// again. New connections use them at once; open ones whose peer is no longer trusted
// end. The certificate for browsers is taken too. Of one that fails, the node keeps what it had.
func (n *Node) Reload() error { return n.certificates.Reload() }
