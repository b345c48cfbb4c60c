package push_test

import (
	"context"
	"os"
	"testing"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/dsse"
	"github.com/edgereel/edgereel/node/releases/push"
)

// TestPush_AwaitsMeter: a module that only the newest builds can charge is not recorded
// before all voters can, and keeps its upload; others do not wait.
func TestPush_AwaitsMeter(t *testing.T) {
	known := uint16(2)
	s := newStand(t, func(cfg *push.Config) {
		cfg.AwaitMeter = func(_ context.Context, version uint16) error {
			if version > known {
				return api.Error(later, "older_nodes", connect.CodeUnavailable, "Push again.", "version %d of the meter", version)
			}
			return nil
		}
	})
	if err := s.push.Push(t.Context(), s.request(s.sign(s.statement(), studioKey)), &stream{}); err != nil {
		t.Fatal(err)
	}
	var err error
	if s.wasm, err = os.ReadFile("../../../gamelogic/testdata/paid-ahead.wasm"); err != nil {
		t.Fatal(err)
	}
	s.par = []byte(`{"par":1,"id":"tiny","version":"1.0.0","name":"Tiny","method":"by hand","stake_multiple_minor":1,` +
		`"modes":[{"id":0,"name":"base","cost_x100":100,"rtp":"0.5","hit_frequency":"0.5","max_win_x":10}]}`)
	req := s.request(s.sign(dsse.Release{Studio: "acme", Game: "tiny", Version: "1.0.0", MeterVersion: 3}, studioKey))
	s.refused(s.push.Push(t.Context(), req, &stream{}), later, "older_nodes")
	if s.ledger.State().Game("tiny") != nil {
		t.Error("the release is recorded")
	}
	known = 3
	if err := s.push.Push(t.Context(), req, &stream{}); err != nil {
		t.Fatal(err)
	}
	if r := s.ledger.State().Release("tiny", "1.0.0"); r == nil || r.MeterVersion != 3 {
		t.Errorf("recorded as %+v", r)
	}
}
