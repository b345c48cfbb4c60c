package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

// withAreaCutOff returns three areas with one shard each, of which ap reaches no other.
func withAreaCutOff(t *testing.T) (nodes []Node) {
	t.Helper()
	all := strings.Fields("eu1 eu2 eu3 us1 us2 us3 ap1 ap2 ap3")
	for i, name := range all {
		voters := all[i/3*3:][:3]
		status := &edgereelv1.StatusResponse{
			Node: name, ShardIds: []uint32{1, 2, 3}, Registry: &edgereelv1.RegistryStatus{Voters: []string{"eu1", "us1", "ap1"}},
			Shards: []*edgereelv1.ShardStatus{{Shard: uint32(i/3 + 1), HomeRegion: voters[0], Leader: voters[0], Voters: voters, Health: &edgereelv1.GroupHealth{}}},
		}
		if i < 6 {
			status.Registry.Leader = "eu1"
		}
		if i == 0 {
			status.Registry.Health = &edgereelv1.GroupHealth{Voters: []*edgereelv1.VoterHealth{{Node: "eu1"}, {Node: "us1"}, {Node: "ap1", Problem: "it does not respond to the leader"}}}
		}
		for k, other := range all {
			member := &edgereelv1.Member{Node: other, Region: other, Area: other[:2], Roles: []string{"voter"}, State: "alive", Draining: new(false)}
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
		"the area that is cut off":       {"eu1 eu2 eu3 us1 us2 us3", "area ap, area eu, area us, node eu1, node eu2, node eu3, node us1, node us2, node us3, shards 1, 2"},
		"another area":                   {"ap1 ap2 ap3", "area ap, node ap1, node ap2, node ap3, shard 3"},
	} {
		nodes, ending := withBrands(withAreaCutOff(t), false), "play continues in shard 3"
		if from == "another area" {
			ending = "blocks of nova need it"
		}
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
			if f.Check == "area ap" && !strings.HasSuffix(f.Says, ending) {
				t.Errorf("from %s: the finding does not end in %q: %s", from, ending, f.Says)
			}
		}
		if got := strings.Join(failed, ", "); got != test.failed {
			t.Errorf("from %s, these checks fail: %s; want %s", from, got, test.failed)
		}
	}
}

// withBrands adds a brand in ap, and optionally one whose directory is in every shard.
func withBrands(nodes []Node, adopted bool) []Node {
	for _, n := range nodes {
		n.Status.Areas = []*edgereelv1.AreaShards{{Area: "eu", Shards: []uint32{1}}, {Area: "us", Shards: []uint32{2}}, {Area: "ap", Shards: []uint32{3}}}
		n.Status.Directories = []*edgereelv1.PlayerDirectory{{Shards: []uint32{3}, Brands: []string{"nova"}}}
		if adopted {
			n.Status.Directories = append(n.Status.Directories, &edgereelv1.PlayerDirectory{Shards: []uint32{1, 2, 3}, Brands: []string{"old"}})
		}
	}
	return nodes
}

func TestDiagnose_BrandsThatNeedSeveralAreas(t *testing.T) {
	for adopted, want := range map[bool]int{false: 0, true: 4} { // the cut, and a note on each area
		nodes, named := withBrands(withAreaCutOff(t), adopted), 0
		for _, f := range slices.Concat(Diagnose(nodes, nil), Notes(nodes)) {
			if strings.Contains(f.Says, "for old") {
				named++
			}
			if strings.Contains(f.Says, "nova") {
				t.Errorf("a brand within one area is named: %v", f)
			}
		}
		if named != want {
			t.Errorf("with an older brand %t, %d findings name it, want %d", adopted, named, want)
		}
	}
}

func TestNotes_AnAreaHasTheRegistrysQuorum(t *testing.T) {
	for voters, want := range map[string]bool{"eu1 us1 ap1": false, "eu1 eu2 us1": true} {
		nodes := withAreaCutOff(t)
		for _, n := range nodes {
			n.Status.Registry.Voters = strings.Fields(voters)
		}
		notes := Notes(nodes)
		if got := len(notes) == 1 && notes[0].Check == "area eu" && strings.Contains(notes[0].Says, "registry's quorum"); got != want || len(notes) > 1 {
			t.Errorf("with the voters %s, the notes are %v", voters, notes)
		}
	}
}

func TestBackup_ByArea(t *testing.T) {
	const nowMS = 1_000_000
	for name, test := range map[string]struct {
		view   *edgereelv1.GetBackupResponse
		apMS   int64
		states string
		says   string
	}{
		"current":           {&edgereelv1.GetBackupResponse{Configured: true}, nowMS, "current current current", "it is 0s old"},
		"stale in ap":       {&edgereelv1.GetBackupResponse{Configured: true}, nowMS - 600_000, "stale current current", "it is 10m0s old in area ap: "},
		"missing in ap":     {&edgereelv1.GetBackupResponse{Configured: true}, 0, "none current current", "not complete yet in area ap"},
		"us is behind":      {&edgereelv1.GetBackupResponse{Configured: true, Behind: "lacks", BehindAreas: []string{"us"}}, nowMS, "current current ahead", "area us is behind"},
		"all are behind":    {&edgereelv1.GetBackupResponse{Configured: true, Behind: "lacks"}, nowMS, "ahead ahead ahead", "cluster is behind"},
		"not configured":    {&edgereelv1.GetBackupResponse{}, nowMS, "none none none", "none is configured"},
		"nobody has a view": {nil, nowMS, "unknown unknown unknown", ""},
	} {
		nodes := withBrands(withAreaCutOff(t), false)
		if nodes[0].Backup = test.view; test.view != nil {
			test.view.NowMs = nowMS
			for group, pointMS := range []int64{nowMS, nowMS, nowMS, test.apMS} {
				test.view.Groups = append(test.view.Groups, &edgereelv1.BackupGroup{Group: uint32(group), RestorePointMs: pointMS, HistoryComplete: true})
			}
		}
		states := backupStates(nodes, View(nodes).Areas())
		if got := states["ap"] + " " + states["eu"] + " " + states["us"]; got != test.states {
			t.Errorf("%s: the states are %s, want %s", name, got, test.states)
		}
		if found := fmt.Sprint(Diagnose(nodes, nil), Notes(nodes)); !strings.Contains(found, test.says) {
			t.Errorf("%s: no finding says %q: %s", name, test.says, found)
		}
	}
}
