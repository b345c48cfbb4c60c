package trust

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

func TestUpgradedCluster_RestrictsEdgesOnce(t *testing.T) {
	c := newTrio(t)
	earlier := provision.AuthorityOf("test", time.Now())
	earlier.TrustsEdges = true
	ca, err := transport.NewAuthority(earlier)
	c.must(err)
	for _, s := range c.nodes {
		c.must(provision.Renew(ca, *s.Store.Config(), time.Now(), 90*day))
	}
	c.start(c.Voters()...)
	if !c.nodes["b"].Trusts("edge") {
		t.Fatal("edges are restricted before the migration")
	}
	want := c.view("b").Record().Seq + 1
	for range 2 {
		c.nodes["a"].migrateEdges(t.Context())
		c.work()
		c.start(c.Voters()...)
		if b := c.nodes["b"]; b.Trusts("edge") || !b.Trusts("c") || c.view("b").Record().Seq != want {
			t.Errorf("the edge is trusted: %t, the voter: %t; the log is %v", b.Trusts("edge"), b.Trusts("c"), c.view("b").Record().Log)
		}
	}
}
