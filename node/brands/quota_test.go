package brands

import (
	"context"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

type fixedOutcome struct {
	Registry

	err error
}

func (f fixedOutcome) Submit(context.Context, registry.Op) (registry.Result, error) {
	return registry.Result{}, f.err
}

func TestSubmit_Quota(t *testing.T) {
	now := time.Now()
	s := &Store{Now: func() time.Time { return now }, Registry: fixedOutcome{err: &registry.Error{Effect: wallet.NotAppliedRetryable}}}
	expect := func(times int, c Change, want string) {
		t.Helper()
		for i := range times {
			if err := s.submit(t.Context(), c, registry.Op{}); api.DetailOf(err).GetCode() != want {
				t.Fatalf("change %d of %s: got %v, want %q", i+1, c.Operator, err, want)
			}
		}
	}
	own := Change{Operator: "acme"}
	expect(40, own, "registry_unavailable")
	s.Registry = fixedOutcome{}
	expect(30, own, "")
	expect(1, own, "rate_limited")
	expect(1, Change{Operator: "rival"}, "")
	expect(40, Change{Operator: "acme", ByAdmin: true}, "")
	now = now.Add(time.Hour)
	expect(30, own, "")
}
