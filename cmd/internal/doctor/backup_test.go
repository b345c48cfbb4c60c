package doctor

import (
	"errors"
	"fmt"
	"regexp"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

func TestDiagnose_Backup(t *testing.T) {
	const nowMS, hourMS = 1_900_000_000_000, 3_600_000
	type view = edgereelv1.GetBackupResponse
	unreadable := func(n *Node) { n.Backup.Groups[1] = &edgereelv1.BackupGroup{Group: 1, LastError: "access denied"} }
	unconfigured := func(n *Node) { n.Backup = &view{} }
	for name, test := range map[string]struct {
		nodes           int // how many nodes are changed
		change          func(*Node)
		problems, notes string
	}{
		"current":             {0, nil, `^$`, `^fine: it is 4s old\nfine: it last passed 2h0m0s ago\n$`},
		"one wrong clock":     {1, func(n *Node) { n.Backup.NowMs += hourMS }, `^$`, `4s old`},
		"not configured":      {3, unconfigured, `^$`, `^warning: none is configured.*\n$`},
		"one voter without":   {1, unconfigured, `^warning: it is not configured on eu,.*\n$`, `4s old`},
		"one voter cut off":   {1, unreadable, `^warning: reported by eu: access denied\n$`, `4s old`},
		"never made":          {3, unreadable, `^failed: .*\nwarning: reported by eu, us, ap: access denied\n$`, ``},
		"the first upload":    {3, func(n *Node) { n.Backup.Groups[1].RestorePointMs = 0 }, `^$`, `^warning: the first`},
		"without old history": {3, func(n *Node) { n.Backup.Groups[1].HistoryComplete = false }, `^$`, `^warning: .*lacks old`},
		"one stale shard":     {3, func(n *Node) { n.Backup.Groups[1].RestorePointMs -= hourMS }, `^failed: it is 1h0m4s old`, `^fine: it last passed`},
		"no drill":            {3, func(n *Node) { n.Backup.LastDrill, n.Backup.LastPassedDrill = nil, nil }, `^$`, `warning: none has run`},
		"an old drill":        {3, func(n *Node) { n.Backup.LastDrill.FinishedMs -= 60 * hourMS }, `^warning: it last passed 62h`, ``},
		"no response":         {3, func(n *Node) { n.Backup, n.BackupErr = nil, errors.New("timeout") }, `^warning: not checked`, `^$`},
		"behind its backup":   {1, func(n *Node) { unreadable(n); n.Backup.Behind = "shard 1" }, `^failed: .*behind its own backup.*shard 1\n$`, `^$`},
		"one area behind":     {2, func(n *Node) { n.Backup.Behind, n.Backup.BehindAreas = "shard 1", []string{"us"} }, `^failed: area us is behind its own backup.*\n$`, `^$`},
		"behind and replaced": {3, func(n *Node) { n.Backup.Behind, n.Backup.ReplacedBy = "shard 1", "next" }, `^failed: cluster next has taken over.*\n$`, `^$`},
		"split over the hosts": {3, func(n *Node) {
			lacking := n.Backup.Groups[map[string]int{"eu": 1}[n.Name]]
			lacking.RestorePointMs, lacking.LastError = 0, "not shared"
		}, `^failed: no voter's target`, `^fine: it last passed`},
		"a failed drill": {1, func(n *Node) {
			n.Backup.LastDrill = &edgereelv1.BackupDrill{FinishedMs: nowMS, Failure: "missing_object"}
		}, `^failed: .*missing_object.*last passed 2h`, `old\n$`},
	} {
		nodes := healthy(t)
		for i := range nodes {
			drill := &edgereelv1.BackupDrill{FinishedMs: nowMS - 2*hourMS, Passed: true}
			nodes[i].Backup = &view{Configured: true, NowMs: nowMS, LastDrill: drill, LastPassedDrill: drill, Groups: []*edgereelv1.BackupGroup{
				{RestorePointMs: nowMS - 1000, HistoryComplete: true}, {Group: 1, RestorePointMs: nowMS - 4000, HistoryComplete: true},
			}}
			if i < test.nodes {
				test.change(&nodes[i])
			}
		}
		expect := func(want string, all []finding.Finding) {
			got := ""
			for _, f := range all {
				got += fmt.Sprintf("%s: %s\n", f.State, f.Says)
			}
			if !regexp.MustCompile(want).MatchString(got) {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
		expect(test.problems, Diagnose(nodes, nil))
		expect(test.notes, Notes(nodes))
	}
}
