package sim

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// expiry restarts a node with a certificate that soon expires. After the expiry, it
// isolates the node until its connections time out, which forces new TLS handshakes.
// The peers then reject the node until it restarts with a new certificate.
func (c *Cluster) expiry(ctx context.Context, f Fault, target int) error {
	for _, life := range []time.Duration{f.Hold, provision.CertificateLife} {
		if err := c.Stop(ctx, target); err != nil {
			return err
		}
		if err := c.made.Certify(c.members[target].Name, time.Now(), life); err != nil {
			return err
		}
		if err := c.Start(ctx, target); err != nil {
			return err
		}
		if life != f.Hold {
			continue
		}
		wait.For(ctx, f.Hold)
		c.around(target, c.network.Cut)
		wait.For(ctx, c.silence())
		c.around(target, c.network.Heal)
		wait.For(ctx, f.Hold)
	}
	return nil
}

// silence returns how long a node must be isolated for its connections to time out.
func (c *Cluster) silence() time.Duration {
	return max(4*c.cfg.Heartbeat, 2*time.Second) + time.Second
}
