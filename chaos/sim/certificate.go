package sim

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/internal/provision"
	"github.com/edgereel/edgereel/internal/wait"
)

// expiry has a node run on a certificate that ends. Its connections outlive that;
// then it loses them, and the others do not take it back before it has a new
// certificate.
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

// silence is how long a node must hear nothing to lose its connections.
func (c *Cluster) silence() time.Duration {
	return max(4*c.cfg.Heartbeat, 2*time.Second) + time.Second
}
