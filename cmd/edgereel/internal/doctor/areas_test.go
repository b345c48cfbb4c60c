package doctor

import (
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/admin"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/finding"
)

// withAreaCutOff returns three areas with one shard each, of which ap reaches no other.
func withAreaCutOff(t *testing.T) (nodes []Node) {
	t.Helper()
	all := strings.Fields("eu1 eu2 eu3 us1 us2 us3 ap1 ap2 ap3")
	for i, name := range all {
		voters := all[i/3*3:][:3]
		status := &edgereelv1.StatusResponse{
			Node: name, ShardIds: []uint32{1, 2, 3}, Registry: &edgereelv1.RegistryStatus{Voters: []string{"eu1", "us1", "ap1"}},
			Shards: []*edgereelv1.ShardStatus{{Shard: uint32(i/3 + 1), Leader: voters[0], Voters: voters, Health: &edgereelv1.GroupHealth{}}},
		}
		if i < 6 {
			status.Registry.Leader = "eu1"
		}
		for k, other := range all {
			member := &edgereelv1.Member{Node: other, Area: other[:2], Roles: []string{"voter"}, State: "alive", Draining: new(false)}
			if (i < 6) != (k < 6) {
				member.State = "dead"
			}
			status.Members = append(status.Members, member)
		}
		nodes = append(nodes, Node{Node: admin.Node{Name: name, Status: status}, Metrics: metrics(t, nil)})
	}
	return nodes
}

func TestDiagnose_AnAreaIsCutOff(t *testing.T) {
	for from, test := range map[string]struct {
		silent, failed string
	}{
		"a host that reaches every area": {"", "area ap"},
		"the area that is cut off":       {"eu1 eu2 eu3 us1 us2 us3", "area ap, node eu1, node eu2, node eu3, node us1, node us2, node us3, shards 1, 2"},
		"another area":                   {"ap1 ap2 ap3", "node ap1, node ap2, node ap3, shard 3"},
	} {
		nodes := withAreaCutOff(t)
		for i := range nodes {
			if slices.Contains(strings.Fields(test.silent), nodes[i].Name) {
				silent(&nodes[i])
			}
		}
		var failed []string
		for _, f := range Diagnose(nodes, nil) {
			if f.State == finding.Failed {
				failed = append(failed, f.Check)
			}
			if f.Check == "area ap" && !strings.HasSuffix(f.Says, "play continues in shard 3") {
				t.Errorf("from %s: the finding does not say what continues: %s", from, f.Says)
			}
		}
		if got := strings.Join(failed, ", "); got != test.failed {
			t.Errorf("from %s, these checks fail: %s; want %s", from, got, test.failed)
		}
	}
}
