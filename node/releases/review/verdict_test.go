package review

import (
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

func TestVerdict_EngineFaultIsNotHeldAgainstTheModule(t *testing.T) {
	store, err := blobs.Open(blobs.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	for engine, wrong := range map[gate.Verdict]bool{gate.Pass: true, gate.Fail: false} {
		report := &gate.Report{Verdict: gate.Fail, Checks: []gate.Result{{Name: "interpreter", Verdict: engine}, {Name: "rtp", Verdict: gate.Fail}}}
		op, err := Verdict(store, &registry.Release{Check: &registry.Check{}}, report)
		if err != nil || op.Verdict.Passed || op.Verdict.Wrong != wrong {
			t.Errorf("with the engine's verdict %s: %+v, %v", engine, op.Verdict, err)
		}
	}
}
