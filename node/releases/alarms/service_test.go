package alarms

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/canary"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/wallet"
)

// cutRegistry is a registry that refuses writes while it is cut off.
type cutRegistry struct {
	mu    sync.Mutex
	state *registry.State
	cut   bool
}

func (r *cutRegistry) State() *registry.State {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state
}

func (r *cutRegistry) setCut(cut bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.cut = cut
}

func (r *cutRegistry) Submit(_ context.Context, op registry.Op) (res registry.Result, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cut {
		return res, errors.New("no quorum")
	}
	op.ID, op.Version, op.AtMS = cmp.Or(op.ID, rand.Text()), int(registry.SupportedRules()), time.Now().UnixMilli()
	if r.state, res = r.state.Apply(&op); res.Refusal != nil {
		return res, res.Refusal
	}
	return res, nil
}

func liveRelease(t *testing.T) (*cutRegistry, registry.Digest) {
	t.Helper()
	key, mode := make([]byte, 32), registry.Mode{Name: "base", CostX100: 100, RTP: "0.96", HitFrequency: "0.25", MaxWinX: 5000}
	release := registry.Release{
		Game: "reels", Version: "1.0.0", Studio: "acme", KeyID: registry.KeyID(key), Kind: "wasm",
		Module: registry.Digest{1}, ModuleBytes: 1000, Envelope: registry.Digest{2}, ParSheet: registry.Digest{3},
		Profile: "pure", MeterVersion: 1, FuelPerStep: 1000, StakeMultipleMinor: 10, Modes: []registry.Mode{mode},
	}
	r := &cutRegistry{state: registry.NewState()}
	for _, op := range []registry.Op{
		{Person: "root", AddKey: &registry.AddKey{Studio: "acme", PublicKey: key}},
		{ID: "push", Person: "ann", Draft: &registry.DraftOp{Release: release}},
		{Person: "ann", Verdict: &registry.Verdict{Game: "reels", Version: "1.0.0", Attempt: "push", Passed: true, Report: registry.Digest{4}}},
		{Person: "ben", Move: &registry.Move{Game: "reels", Version: "1.0.0", To: registry.Approved}},
		{Person: "ben", Move: &registry.Move{Game: "reels", Version: "1.0.0", To: registry.Live}},
	} {
		op.Reason = "test"
		if _, err := r.Submit(t.Context(), op); err != nil {
			t.Fatal(err)
		}
	}
	return r, release.Module
}

type noMetrics struct{}

func (noMetrics) RTPAlarms([]telemetry.RTPAlarm) {}
func (noMetrics) LiveAlarm(string)               {}

func TestSuspended_WithoutTheRegistry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, module := liveRelease(t)
		s := &Service{Registry: r, Suspend: true, Metrics: noMetrics{}, Log: slog.New(slog.DiscardHandler)}
		s.Builtin = []wallet.Hash{{9}}
		if _, err := s.Suspended("reels", wallet.Hash(module), "base"); !errors.Is(err, errStarting) {
			t.Errorf("a studio's game does not wait for the registry: %v", err)
		}
		if _, err := s.Suspended("lines", s.Builtin[0], "base"); err != nil {
			t.Errorf("a built-in game waits for the registry: %v", err)
		}
		go s.Run(t.Context(), func(context.Context) bool { return true })
		expect := func(mode string, want bool) {
			t.Helper()
			wait.For(t.Context(), 2*followEvery)
			if got, err := s.Suspended("reels", wallet.Hash(module), mode); got != want || err != nil {
				t.Fatalf("mode %s: suspended is %t, %v", mode, got, err)
			}
		}
		r.setCut(true)
		s.Raise(t.Context(), canary.Canary{Game: "reels", Version: "1.0.0"}, canary.Finding{Mode: "base", Reason: "too few wins"})
		expect("base", false)
		s.Raise(t.Context(), canary.Canary{Game: "reels", Version: "1.0.0"}, canary.Finding{Mode: "base", Overpays: true, Reason: "too many wins"})
		expect("base", true)
		expect("buy", false)

		r.setCut(false)
		if expect("base", true); !r.State().Suspended("reels", module, "base") {
			t.Fatal("the registry has not learnt of the suspension")
		}
		if _, err := r.Submit(t.Context(), registry.Op{Person: "ben", Reason: "fixed", ClearAlarm: &registry.ClearAlarm{Game: "reels", Version: "1.0.0", Mode: "base"}}); err != nil {
			t.Fatal(err)
		}
		expect("base", false)
		for op := range s.found.Range {
			t.Errorf("every new round still examines the recorded alarm %+v", op)
		}
	})
}
