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
