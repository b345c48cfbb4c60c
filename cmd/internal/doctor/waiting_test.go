package doctor

import (
	"fmt"
	"strings"
	"testing"
)

func TestDiagnose_OnlyTheWaitingProcessReports(t *testing.T) {
	nodes := healthy(t)
	nodes[1].Metrics = metrics(t, map[string]float64{`edgereel_waiting_process{voter="us",peer="eu",address=""}`: 1})
	if found := Diagnose(nodes, nil); len(found) != 0 {
		t.Errorf("a wait at only one reading is reported: %+v", found)
	}

	nodes[1].Metrics.before = nodes[1].Metrics.after
	silent(&nodes[2])
	nodes[0].Status.Members[1].State = "dead"
	for _, n := range nodes {
		for _, s := range n.Status.GetShards() {
			s.Leader, s.Health = "", nil
		}
	}
	found := Diagnose(nodes, nil)
	if found[0].Check != "process of us" || !strings.Contains(found[0].Says, "waits for eu") || !strings.Contains(found[0].Do, "on only one host") {
		t.Errorf("the first finding is %+v", found[0])
	}
	if all := fmt.Sprint(found); strings.Contains(all, "allow UDP") || strings.Contains(all, "lost their disks") {
		t.Errorf("the advice points to the network or the disks: %s", all)
	}
}
