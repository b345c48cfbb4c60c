package trust

import (
	"testing"
	"time"
)

func TestRenewal_CannotFloodTheAuditLog(t *testing.T) {
	c := newTrio(t)
	renew := func(node string) error {
		_, err := c.nodes["a"].renewFor(t.Context(), node, c.nodes[node].Store.View().Credentials.Leaf().Raw, nil)
		return err
	}
	for range renewalBurst {
		c.must(renew("b"))
	}
	before := c.registry.State().Seq()
	if err := renew("b"); err == nil || c.registry.State().Seq() != before {
		t.Errorf("one renewal too many was committed, with the error %v", err)
	}
	c.must(renew("c"))
	c.passed += time.Minute
	c.must(renew("b"))
}
