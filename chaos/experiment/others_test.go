package experiment

import (
	"testing"

	"github.com/edgereel/edgereel/audit/history"
)

// TestOthers: who lost the majority of his shard is no measure of how the others fare.
func TestOthers(t *testing.T) {
	r := &Result{Timeline: Timeline{BeganNS: seconds(100), EndedNS: seconds(140), Events: []Event{
		{AtNS: seconds(103), Kind: EventSteady},
		{AtNS: seconds(110), Kind: EventInject, ID: 1, Fault: "kill", Nodes: []string{"a"}},
		{AtNS: seconds(111), Kind: EventInject, ID: 2, Fault: "delay", Nodes: []string{"d", "e"}},
		{AtNS: seconds(112), Kind: EventInject, ID: 3, Fault: "black_hole", Nodes: []string{"b"}},
		{AtNS: seconds(120), Kind: EventHeal, ID: 1, Fault: "kill", Nodes: []string{"a"}},
		{AtNS: seconds(120), Kind: EventHeal, ID: 3, Fault: "black_hole", Nodes: []string{"b"}},
		{AtNS: seconds(122), Kind: EventInject, ID: 4, Fault: "kill", Nodes: []string{"d"}},
		{AtNS: seconds(123), Kind: EventHeal, ID: 4, Fault: "kill", Nodes: []string{"d"}},
	}}}
	at := func(shard uint32, call, took float64) {
		rec := op("w", call, call+took, history.Applied)
		rec.Shard = shard
		r.Records = append(r.Records, rec)
	}
	at(2, 101, 9) // before the steady state
	at(2, 104, 0.01)
	at(1, 105, 3)
	at(1, 113, 9)
	at(2, 114, 0.04)
	at(2, 122.5, 0.05)
	at(2, 130, 7) // after the faults
	r.maybeNoQuorum = map[uint32][]period{1: {{seconds(112), seconds(120)}}}
	r.others()
	if r.Others != (Others{QuietP99MS: 10, FaultP99MS: 50, FaultMaxMS: 50, Count: 2}) {
		t.Errorf("%+v", r.Others)
	}
}
