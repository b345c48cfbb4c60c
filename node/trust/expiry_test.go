package trust

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// issue logs a token as IssueToken does, which needs a gateway. It gives the token's number.
func (c *trio) issue(holder string, life time.Duration, roles ...string) (number uint64) {
	c.t.Helper()
	s := c.nodes["a"]
	e := keystore.Event{Action: keystore.ActionIssued, About: keystore.DescribeToken(holder, roles, s.Store.Now().Add(life))}
	c.must(s.change(c.t.Context(), e, func(_ *keystore.View, next *keystore.Record) error {
		number = next.Seq
		return nil
	}))
	c.work()
	return number
}

func (c *trio) edit(change func(next *keystore.Record)) {
	c.t.Helper()
	c.must(c.nodes["a"].change(c.t.Context(), keystore.Event{}, func(_ *keystore.View, next *keystore.Record) error {
		change(next)
		return nil
	}))
	c.work()
}

func (c *trio) endKey(id string) {
	c.t.Helper()
	c.edit(func(next *keystore.Record) {
		next.Keys[slices.IndexFunc(next.Keys, func(k keystore.Key) bool { return k.ID == id })].State = keystore.Retired
	})
}

// daysLeft is what a node that issued nothing shows after a restart.
func (c *trio) daysLeft(when string, want map[string]int) {
	c.t.Helper()
	c.start("b")
	if got := daysLeftIn(c.nodes["b"].Store); !maps.Equal(got, want) {
		c.t.Errorf("%s: days left are %v, want %v", when, got, want)
	}
}

func daysLeftIn(store *keystore.Store) map[string]int {
	days := map[string]int{}
	for role, end := range store.TokenEnds() {
		days[role] = int(end.Sub(store.Now()).Round(day) / day)
	}
	return days
}

func allRoles(days int) map[string]int {
	return map[string]int{"operator": days, "auditor": days, "admin": days, "studio": days}
}

func TestTokenEnds_TheFirstTokenUntilItIsReplaced(t *testing.T) {
	c := newTrio(t)
	c.daysLeft("at the start", allRoles(90))
	c.passed = 40 * day
	c.rotate(keystore.KindAuthority)
	c.daysLeft("with another authority", allRoles(50))
	c.issue("ann", 90*day, "admin")
	c.daysLeft("with a token of another holder", allRoles(50))
	c.issue("acme", 90*day, "operator")
	c.daysLeft("with a successor in one role", map[string]int{"operator": 90, "auditor": 50, "admin": 50, "studio": 50})
	c.issue("acme", 80*day, gateway.AllRoles()...)
	c.daysLeft("with a successor in all", map[string]int{"operator": 90, "auditor": 80, "admin": 80, "studio": 80})
}

func TestTokenEnds_ShortRevokedAndEndedOnes(t *testing.T) {
	const ann = "ann as admin until noon"
	c := newTrio(t)
	c.edit(func(next *keystore.Record) { next.Holders["acme"] = next.Seq })
	c.daysLeft("without the first token", nil)
	c.issue("bob", 8*time.Hour, "admin")
	c.issue("bob", 29*day, "admin")
	c.daysLeft("with short tokens", nil)
	c.issue(ann, 40*day, "auditor", "studio")
	kept := c.issue(ann, 30*day, "auditor")
	c.daysLeft("with lasting tokens", map[string]int{"auditor": 40, "studio": 40})
	c.edit(func(next *keystore.Record) { next.Holders[ann] = kept })
	c.daysLeft("with the longer one revoked", map[string]int{"auditor": 30})
	c.passed = 36 * day
	c.daysLeft("after its end", map[string]int{"auditor": -6})
	c.passed = 38 * day
	c.daysLeft("over a week after its end", nil)
}

func TestTokenEnds_GoWithTheirKey(t *testing.T) {
	c := newTrio(t)
	founding := c.view("a").Issuer.KeyID
	c.issue("ann", 40*day, "admin")
	second := c.rotate(keystore.KindTokens)
	c.issue("bob", 50*day, "admin")
	c.rotate(keystore.KindTokens)
	c.issue("cy", 60*day, "admin")
	c.daysLeft("while former keys verify", map[string]int{"operator": 90, "auditor": 90, "admin": 40, "studio": 90})
	c.endKey(founding)
	c.daysLeft("without the first key", map[string]int{"admin": 50})
	c.endKey(second)
	c.daysLeft("without the second", map[string]int{"admin": 60})
}

func TestAuthorityEnd_FollowsTheNodesCertificate(t *testing.T) {
	c := newTrio(t)
	first, known := c.view("b").AuthorityEnd()
	if left := time.Until(first).Round(day); !known || left != 3650*day {
		t.Fatalf("the first authority has %v left (%v)", left, known)
	}
	c.passed = 10 * day
	founding := c.view("b").Credentials.Leaf()
	res := c.steps(keystore.KindAuthority, func() {
		c.work()
		v, want := c.view("b"), time.Duration(0)
		if !v.Credentials.Leaf().Equal(founding) {
			want = c.passed
		}
		if end, _ := v.AuthorityEnd(); end.Sub(first).Round(day) != want {
			t.Errorf("the authority ends %v after the first, want %v", end.Sub(first), want)
		}
	})
	if !res.GetDone() || c.view("b").Credentials.Leaf().Equal(founding) {
		t.Errorf("the rotation has not reached the node: %v", res)
	}
}

// recoverAs does to a stopped node what the manual does after `cluster recover`.
func (c *trio) recoverAs(node, cluster string) *keystore.Store {
	c.t.Helper()
	cfg, now := *c.nodes[node].Store.Config(), c.nodes[node].Store.Now
	cfg.Cluster = cluster
	authority, err := provision.NewAuthority(cluster, now())
	c.must(err)
	c.must(provision.Renew(authority, cfg, now(), provision.CertificateLife))
	store, err := keystore.Open(&cfg, now, nil)
	c.must(err)
	c.must(store.ReadIdentity())
	return store
}

// A recovered cluster inherits the log, and takes none of its tokens. They must neither
// raise an alert nor pass for successors of the one token that works.
func TestTokenEnds_NoneOfTheClusterBeforeARecovery(t *testing.T) {
	c := newTrio(t)
	c.issue("acme", 365*day, gateway.AllRoles()...)
	c.issue("ann", 40*day, "auditor")
	c.passed = 10 * day
	store := c.recoverAs("b", "test-2")
	if got := daysLeftIn(store); !maps.Equal(got, allRoles(90)) {
		t.Errorf("days left are %v, want the 90 of the new cluster's token", got)
	}
}
