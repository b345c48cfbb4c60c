package strictraft

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestGate_DecidesForAllReplicas(t *testing.T) {
	const never = time.Minute
	for name, tc := range map[string]struct {
		busy func(context.Context, *Gate, *Guard)
		want time.Duration
	}{
		"passes":        {func(ctx context.Context, gate *Gate, g *Guard) { gate.pass(ctx, g) }, time.Second},
		"has no quorum": {func(context.Context, *Gate, *Guard) {}, gatePatience},
		"is rejected":   {func(_ context.Context, gate *Gate, _ *Guard) { gate.refuse() }, never},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), never)
			defer cancel()
			gate, idle, busy, began := NewGate(), &Guard{}, &Guard{}, time.Now()
			gate.enter(idle)
			go func() {
				synctest.Wait() // the idle replica has passed before the busy one is opened
				gate.enter(busy)
				gate.Seal()
				<-time.After(time.Second)
				tc.busy(ctx, gate, busy)
			}()
			if opened := gate.pass(ctx, idle); opened == (tc.want == never) || time.Since(began) != tc.want {
				t.Errorf("the other replica %s: opened is %v after %s, want a wait of %s", name, opened, time.Since(began), tc.want)
			}
		})
	}
}
