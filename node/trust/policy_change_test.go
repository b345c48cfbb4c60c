package trust

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

func TestPolicyChange(t *testing.T) {
	office, elsewhere := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("198.51.100.1")
	keys := func(ids string) (list []signing.Key) {
		for _, id := range ids {
			list = append(list, signing.Key{ID: string(id), Public: []byte{1}})
		}
		return list
	}
	old := signing.Policy{Revision: 5, Keys: keys("ab"), Required: true, Networks: []netip.Prefix{netip.PrefixFrom(office, 32)}}
	for name, c := range map[string]struct {
		change policyChange
		want   string
	}{
		"rotation":            {policyChange{revision: 5, remove: []string{"a"}, signedWith: "b", from: office}, "<nil>"},
		"rescue":              {policyChange{revision: 5, remove: []string{"a", "b"}, add: keys("c"), byAdmin: true}, "<nil>"},
		"unsigned new key":    {policyChange{revision: 5, add: keys("c"), from: office}, "signature_missing"},
		"unsigned switch off": {policyChange{revision: 5, require: new(false), from: office}, "signature_missing"},
		"removed key":         {policyChange{revision: 5, add: keys("c"), signedWith: "c", from: office}, "signature_missing"},
		"other network":       {policyChange{revision: 5, setsNetworks: true, signedWith: "a", from: elsewhere}, "wrong_network"},
		"replayed switch off": {policyChange{revision: 3, require: new(false), signedWith: "a", from: office}, "stale_revision"},
		"retry":               {policyChange{revision: 4, add: keys("b"), remove: []string{"z"}, signedWith: "a", from: office}, errUnchanged.Error()},
		"unknown key":         {policyChange{revision: 5, remove: []string{"z"}, byAdmin: true}, "no key z"},
		"own key":             {policyChange{revision: 5, remove: []string{"a"}, signedWith: "a", from: office}, "lock the operator out"},
		"last key":            {policyChange{revision: 5, remove: []string{"a", "b"}, byAdmin: true}, "at least one key"},
		"too many keys":       {policyChange{revision: 5, add: keys("cdefghi"), byAdmin: true}, "at most 8"},
		"own network": {
			policyChange{revision: 5, setsNetworks: true, networks: []netip.Prefix{netip.PrefixFrom(elsewhere, 32)}, signedWith: "a", from: office},
			"lock the operator out",
		},
	} {
		if _, err := c.change.apply(old, time.Now()); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}

	toggle := func(now time.Time) (err error) {
		old, err = policyChange{revision: old.Revision, require: new(!old.Required), signedWith: "a", from: office}.apply(old, now)
		return err
	}
	for i := range 31 {
		if err := toggle(time.Now()); (err == nil) != (i < 30) {
			t.Errorf("change %d of the hour: %v", i+1, err)
		}
	}
	if err := toggle(time.Now().Add(time.Hour)); err != nil {
		t.Error(err)
	}
}

func TestPolicy_SurvivesRotationAndRestart(t *testing.T) {
	c := newTrio(t)
	c.must(c.nodes["a"].change(t.Context(), keystore.Event{}, func(_ *keystore.View, next *keystore.Record) error {
		next.Policies["acme"] = signing.Policy{Required: true}
		return nil
	}))
	c.rotate(keystore.KindTokens)
	c.start("b")
	if !c.nodes["b"].Store.Policy("acme").Required {
		t.Error("the policy is lost")
	}
}
