package experiment

import (
	"testing"

	"github.com/edgereel/edgereel/chaos/scenario"
)

func TestOverlappingFaults_TheLastHealStartsANode(t *testing.T) {
	in := frailNodes(t)
	names := in.cluster.Names()
	first, err := in.make(t.Context(), scenario.Injection{Fault: scenario.Faults()["kill"]}, names[:1])
	if err != nil {
		t.Fatal(err)
	}
	all, err := in.make(t.Context(), scenario.Injection{Fault: scenario.Faults()["stop"]}, names)
	if err != nil {
		t.Fatal(err)
	}
	if err := all.heal(t.Context()); err != nil {
		t.Fatal(err)
	}
	// This fails if the node is already running.
	if err := first.heal(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := in.cluster.Await(t.Context()); err != nil {
		t.Fatal(err)
	}
}
