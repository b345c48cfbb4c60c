package sim

import (
	"net/netip"
	"slices"

	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// addHost adds a host to a region, and connects it to the other hosts.
func (c *Cluster) addHost(host, region string) netip.Addr {
	if c.cfg.Continents {
		c.regionOf.Store(host, region)
		for other := range c.regionOf.Range {
			if name, _ := other.(string); name != host {
				c.network.SetLink(host, name, c.background(host, name))
			}
		}
	}
	return c.network.AddHost(host)
}

// background returns the path between two hosts while no fault is active.
func (c *Cluster) background(from, to string) simnet.Path {
	if c.cfg.Areas > 0 {
		return continents.AreaPath(c.regionOfHost(from), c.regionOfHost(to))
	}
	if a, b := c.continentOf(from), c.continentOf(to); a != b {
		return continents.Path(a, b)
	}
	return c.cfg.Between
}

// continentOf is 0 for every host unless the cluster is on continents.
func (c *Cluster) continentOf(host string) int {
	return max(slices.Index(c.cfg.Regions, c.regionOfHost(host)), 0) % len(continents.Regions)
}

func (c *Cluster) regionOfHost(host string) string {
	value, _ := c.regionOf.Load(host)
	region, _ := value.(string)
	return region
}

// degrade changes the links between the given members and their peers until heal is called.
func (c *Cluster) degrade(change func(*simnet.Path), members ...int) (heal func()) {
	set := func(change func(*simnet.Path)) {
		for _, i := range members {
			c.around(i, func(from, to string) {
				path := c.background(from, to)
				change(&path)
				c.network.SetPath(from, to, path)
			})
		}
	}
	set(change)
	return func() { set(func(*simnet.Path) {}) }
}
