package doctor_test

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// namedIP stands for 127.0.0.1, which a node refuses as the address of its own name.
const namedIP = "10.0.0.1"

// lookUp is the nodes' resolver. It hangs during the fault "dns".
func (c *cluster) lookUp(ctx context.Context, _, _ string) ([]netip.Addr, error) {
	if c.has("dns") {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return []netip.Addr{netip.MustParseAddr(namedIP)}, nil
}

// withHostNames makes the nodes call each other by name.
func (c *cluster) withHostNames() *cluster {
	for _, cfg := range c.configs {
		for i, peer := range cfg.Peers {
			_, port, err := net.SplitHostPort(peer.Mesh)
			c.must(err)
			cfg.Peers[i].Mesh = net.JoinHostPort(peer.Node+".test", port)
		}
	}
	return c
}

func TestDoctor_NamesDNS(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		all := []string{"eu-1", "us-1", "ap-1", "eu-2"}
		c := planCluster(t, all[:3], all[3:]).withHostNames().run(all)
		c.match(c.doctor(), "!DNS")

		c.faults.Store("dns", nil)
		for _, name := range all {
			c.stop(name)
		}
		for _, name := range all {
			c.must(c.start(name))
		}
		<-time.After(15 * time.Second)
		c.must(c.commit())
		c.match(c.doctor(), `DNS of eu-2 +it cannot look up .*eu-1\.test.*last known addresses`, "!does not reach", "!not ready", "!allow UDP")
		if log := c.running["eu-1"].Log.String(); strings.Count(log, "a DNS lookup failed") != 1 {
			t.Errorf("want one warning:\n%s", log)
		}

		c.faults.Clear()
		<-time.After(20 * time.Second)
		c.match(c.doctor(), "!DNS")
	})
}

// The nodes have never met, and start without knowing their own addresses.
func TestDoctor_NamesDNSAtTheFirstStart(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := planCluster(t, threeRegions, nil).withHostNames()
		c.faults.Store("dns", nil)
		for _, name := range threeRegions {
			c.must(c.start(name))
		}
		<-time.After(15 * time.Second)
		c.match(c.doctor(), `DNS of eu-1 +it cannot look up .*, and does not reach (us-1, ap-1|ap-1, us-1)`, "!allow UDP")

		c.faults.Clear()
		<-time.After(40 * time.Second)
		c.match(c.doctor(), "!DNS", "!network", "!leader")
	})
}

func TestDoctor_NamesTheIPAddressesOfAName(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := planCluster(t, threeRegions, nil).withHostNames().run(threeRegions)
		for _, other := range []string{"eu-1", "ap-1"} {
			c.faults.Store("cut "+c.address(other)+" "+c.address("us-1"), nil)
		}
		<-time.After(20 * time.Second)
		c.match(c.doctor(), `allow UDP between them \(\w+-1\.test:\d+ at 10\.0\.0\.1\)`)
	})
}

func TestDoctor_NamesASmallMTU(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions)
		for _, other := range []string{"eu-1", "us-1"} {
			c.faults.Store("narrow "+c.address(other)+" "+c.address("ap-1"), nil)
			c.faults.Store("narrow "+c.address("ap-1")+" "+c.address(other), nil)
		}
		c.stop("us-1") // its new handshakes with ap-1 fail
		c.must(c.start("us-1"))
		<-time.After(20 * time.Second)
		c.match(c.doctor(), `MTU +small packets arrive .*eu-1 to ap-1`, "!eu-1 to us-1,", "!allow UDP", "!losing packets", "!firewall")

		c.faults.Clear()
		c.faults.Store("cut "+c.address("eu-1")+" "+c.address("ap-1"), nil)
		<-time.After(20 * time.Second)
		c.match(c.doctor(), "!MTU", "allow UDP|firewall")
	})
}
