package doctor

import (
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/shards/health"
)

func TestDiagnose_ALaggingVoter(t *testing.T) {
	const trouble = health.Stalled + ", 900 operations behind: check this node's disk and log, and restart the node if this continues"
	losing := &edgereelv1.CatchUp{BehindEntries: 900, Gained: -50, ObservedMs: 20_000}
	for name, c := range map[string]struct {
		progress        *edgereelv1.CatchUp
		lossy, slowDisk bool
		says, do        string
	}{
		"gaining":            {progress: &edgereelv1.CatchUp{BehindEntries: 900, Gained: 200, ObservedMs: 20_000}, says: "1800 entries behind; it is gaining, and should have caught up in about 1m30s", do: "let it catch up"},
		"just returned":      {progress: &edgereelv1.CatchUp{BehindEntries: 900, ObservedMs: 3000}, says: "too early", do: "again"},
		"a narrow link":      {progress: losing, says: "not gaining", do: "bandwidth"},
		"a lossy link":       {progress: losing, lossy: true, says: "not gaining", do: "eu to ap 130.0 ms, loss >= 4.00%"},
		"a slow disk":        {progress: losing, slowDisk: true, says: "not gaining", do: "disk is slow"},
		"not applying":       {progress: &edgereelv1.CatchUp{BehindEntries: 900, ReceivedEntries: 890, ObservedMs: 20_000}, says: "not gaining", do: "CPU"},
		"a stuck snapshot":   {progress: &edgereelv1.CatchUp{BehindEntries: 900, SnapshotBytes: 5e6, SnapshotRemainingBytes: 4e6, ObservedMs: 20_000}, says: "2.0 of 10.0 MB of snapshots sent; it is not gaining", do: "bandwidth"},
		"no measurement yet": {says: "does not report whether it is gaining", do: "links"},
	} {
		nodes := healthy(t)
		for i, shard := range nodes[0].Status.GetShards() {
			shard.Health.Voters[2].Problem, shard.Health.Voters[2].CatchUp = trouble, c.progress
			nodes[2].Status.Shards[i].Trouble = trouble
		}
		nodes[0].Status.Links = []*edgereelv1.MeshLink{{Peer: "ap", RoundTripUs: 130_000, SentPackets: 1000, LostPackets: 40, Lossy: c.lossy}}
		if c.slowDisk {
			nodes[2].Metrics = metrics(t, map[string]float64{"edgereel_fsync_seconds_sum": 13, "edgereel_fsync_seconds_count": 10010})
		}
		first := Diagnose(nodes, nil)[0]
		if first.Check != "node ap" || !strings.Contains(first.Says, c.says) || !strings.Contains(first.Do, c.do) || strings.Contains(first.Says+first.Do, "disk") != c.slowDisk {
			t.Errorf("%s: %+v", name, first)
		}
	}
}

func TestLinkNotes_ANodeWithoutFiguresIsUnknown(t *testing.T) {
	nodes := healthy(t)
	nodes[0].Status.Links = []*edgereelv1.MeshLink{{Peer: "us", RoundTripUs: 80_000, SentPackets: 1000}}
	if notes := LinkNotes(nodes); len(notes) != 3 || notes[0].Says != "to us 80.0 ms, loss >= 0.00%, 0.0 Mbit/s" || notes[1].Says != "unknown" {
		t.Errorf("%+v", notes)
	}
}
