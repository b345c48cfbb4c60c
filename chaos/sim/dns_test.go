package sim

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
)

// Every name gains an AAAA record at which nothing responds. Later, only that record is returned,
// and then none.
func TestDNS_UnusableFirstAddressAndHalfAResponse(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		defer func() { <-time.After(Settle) }()
		ctx, logs := t.Context(), &Tail{}
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatalf("%v\n%s", err, logs)
			}
		}
		c, err := NewCluster(ctx, ClusterConfig{Dir: t.TempDir(), Seed: 1, Shards: 1, Continents: true, LogOutput: logs})
		must(err)
		defer func() { must(c.Close()) }()
		must(c.Recovered(ctx, c.limit()))
		publish := func(addresses int) {
			c.dnsRecords.Store(new(func(ip netip.Addr) []netip.Addr {
				return []netip.Addr{netip.MustParseAddr("2001:db8::" + ip.String()), ip}[:addresses]
			}))
			<-time.After(13 * time.Second)
		}

		publish(2)
		for i := range c.members {
			c.Kill(0, i)
			must(c.Start(ctx, i))
			must(c.Recovered(ctx, c.limit()))
		}
		must(c.fundEveryShard(ctx, "with two addresses", c.limit()))

		publish(1)
		heal, err := c.loseDNS(ctx, 2)
		defer heal()
		must(err)
		must(c.fundEveryShard(ctx, "without DNS", c.limit()))
	})
}
