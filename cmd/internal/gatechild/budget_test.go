//go:build linux

package gatechild_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A child that is killed after a checkpoint hands its work and its spent budget to the next.
func TestLongProve_ResumesWithinItsBudget(t *testing.T) {
	tier.Long(t)
	par, err := os.ReadFile("../../../games/comet-spins/par.json")
	if err != nil {
		t.Fatal(err)
	}
	child, j := newChild(t, "gate-child", push.Limits{}), job(t, comet(t), par)
	j.MarginRTP, j.MaxRounds, j.Budget = "0.0001", gate.UnlimitedRounds, 25*time.Second
	for runs := 1; runs < 20; runs++ {
		ctx, cancel := context.WithCancel(t.Context())
		j.Checkpoint = func(state []byte) {
			j.Resume = state
			// The result follows the last checkpoint at once, and a cancellation would race with it.
			var saved struct{ Spent time.Duration }
			if err := json.Unmarshal(state[sha256.Size:], &saved); err != nil || saved.Spent < j.Budget {
				cancel()
			}
		}
		r, err := child.Prove(ctx, j, func(string, uint64, uint64) {})
		if cancel(); errors.Is(err, context.Canceled) {
			continue
		}
		if err != nil || r.Verdict != gate.Unproved || runs == 1 {
			t.Fatalf("run %d ended with %+v, %v", runs, r, err)
		}
		return
	}
	t.Error("a check that is stopped at every checkpoint never ends")
}
