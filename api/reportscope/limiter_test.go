package reportscope

import (
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/api"
)

func TestLimiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limiter
		acquire := func(scope Scope, wantCode string) func() {
			t.Helper()
			release, err := l.Acquire(t.Context(), scope, 1)
			if (err == nil) != (wantCode == "") || api.DetailOf(err).GetCode() != wantCode {
				t.Fatalf("%+v got %v, want %q", scope, err, wantCode)
			}
			return release
		}
		release := acquire(Scope{Operator: "acme"}, "")
		acquire(Scope{Operator: "acme"}, "overloaded")
		for _, other := range []Scope{{Operator: "zenith"}, {All: true}, {Games: []string{"acme"}}} {
			acquire(other, "")
		}
		release()
		acquire(Scope{Operator: "acme"}, "")
	})
}
