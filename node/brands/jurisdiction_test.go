package brands

import (
	"context"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

func TestChange_ABrandStaysRealOrForTests(t *testing.T) {
	const neverReal, neverForTests = "can never become a real brand", "is a real brand and can never get"
	for _, test := range []struct{ created, change, want, refusal string }{
		{created: `"jurisdiction":"TEST"`, change: `"jurisdiction":"MT"`, refusal: neverReal},
		{created: `"jurisdiction":"demo"`, change: `"jurisdiction":"MT"`, refusal: neverReal},
		{created: `"jurisdiction":"TEST"`, change: `"jurisdiction":"TEST "`, refusal: neverReal},
		{created: `"jurisdiction":"TEST"`, change: `"create":true,"jurisdiction":"MT"`, refusal: "under another id"},
		{created: `"jurisdiction":"TEST"`, change: `"jurisdiction":""`, refusal: "needs a jurisdiction"},
		{created: `"jurisdiction":"MT"`, change: `"jurisdiction":"test"`, refusal: neverForTests},
		{created: `"jurisdiction":"MT"`, change: `"jurisdiction":"demo"`, refusal: neverForTests},
		{created: `"profile":{"name":"SE"}`, change: `"profile":{"name":"TEST"}`, refusal: neverForTests},
		{created: `"profile":{"name":"TEST"}`, change: `"profile_name":"GB"`, want: "TEST"},
		{created: `"jurisdiction":"TEST"`, change: `"profile_name":"GB"`, want: "TEST"},
		{created: `"jurisdiction":"demo"`, change: `"jurisdiction":"TEST"`, want: "TEST"},
		{created: `"jurisdiction":"MT"`, change: `"jurisdiction":"SE"`, want: "SE"},
	} {
		current, err := change(t, nil, `"create":true,`+test.created)
		if err != nil {
			t.Fatal(err)
		}
		next, err := change(t, current, test.change)
		if test.refusal != "" {
			if api.DetailOf(err).GetCode() != "invalid" || !strings.Contains(err.Error(), test.refusal) {
				t.Errorf("%+v returned %v", test, err)
			}
		} else if err != nil || next.Jurisdiction != test.want {
			t.Errorf("%+v returned %+v, %v", test, next, err)
		}
	}
}

// A node that has no replica in service must not take the jurisdiction from an edited node.yaml.
func TestGet_PrefersTheShardsToNodeYAML(t *testing.T) {
	s := &Store{
		Registry:   &localRegistry{registry.NewState()},
		Configured: []config.Operator{{ID: "acme", Jurisdiction: "TEST"}},
	}
	get := func(held *wallet.Operator, failure error) (*wallet.Operator, error) {
		return s.Get(t.Context(), "acme", func(context.Context) (*wallet.Operator, error) { return held, failure })
	}
	if got, err := get(&wallet.Operator{Operator: "acme", Jurisdiction: "MT"}, nil); err != nil || got.Jurisdiction != "MT" {
		t.Errorf("with a real brand in the shards: %+v, %v", got, err)
	}
	if got, err := get(nil, api.Refuse("unreachable", "no leader")); api.DetailOf(err).GetCode() != "unreachable" {
		t.Errorf("without the shards: %+v, %v", got, err)
	}
	if got, err := get(nil, nil); err != nil || got.Jurisdiction != "TEST" {
		t.Errorf("before the brand is created: %+v, %v", got, err)
	}
}
