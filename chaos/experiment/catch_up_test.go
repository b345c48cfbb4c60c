package experiment

import (
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func levelStatuses() statuses {
	all := statuses{}
	for _, node := range everyNode {
		all[node] = &edgereelv1.StatusResponse{
			Registry: &edgereelv1.RegistryStatus{Leader: eu, Voters: everyNode, RegistrySeq: 9},
			Shards:   []*edgereelv1.ShardStatus{{Shard: 1, Term: 2, Leader: eu, Voters: everyNode, ShardSeq: 100}},
		}
	}
	return all
}

func TestAwaitCatchUp(t *testing.T) {
	for _, tc := range []struct {
		name, want string
		change     func(all statuses, second uint64)
	}{
		{"level", "", func(statuses, uint64) {}},
		{"in time", "", func(all statuses, s uint64) { all[ap].Shards[0].ShardSeq = 10 * s }},
		{"other users keep writing", "", func(all statuses, s uint64) {
			all[eu].Shards[0].ShardSeq, all[us].Shards[0].ShardSeq, all[ap].Shards[0].ShardSeq = s+2, s+1, s
		}},
		{"no longer a voter", "", func(all statuses, _ uint64) {
			all[ap].Shards[0].ShardSeq, all[eu].Shards[0].Voters = 1, []string{eu, us}
		}},
		{"too slow", "of 100", func(all statuses, s uint64) { all[ap].Shards[0].ShardSeq = s }},
		{"the others respond late", "operation 1 of 100", func(all statuses, s uint64) {
			if all[ap].Shards[0].ShardSeq = 1; s == 0 {
				delete(all, eu)
				delete(all, us)
			}
		}},
		{"registry", "the registry is at operation 8 of 9", func(all statuses, _ uint64) { all[ap].Registry.RegistrySeq = 8 }},
		{"silent", "does not respond", func(all statuses, _ uint64) { delete(all, ap) }},
		{"no replica", "shard 1 is not open", func(all statuses, _ uint64) { all[ap].Shards = nil }},
		{"cut off", "knows no leader", func(all statuses, _ uint64) { all[ap].Shards[0].Leader = "" }},
		{"diverged", "diverged", func(all statuses, _ uint64) { all[ap].Shards[0].Trouble = "diverged" }},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			behind := awaitCatchUp(t.Context(), 20*time.Second, everyNode, func() statuses {
				all := levelStatuses()
				tc.change(all, uint64(time.Since(began).Seconds()))
				return all
			})
			if len(behind) != min(len(tc.want), 1) || !strings.Contains(behind[ap], tc.want) {
				t.Errorf("%s: got %q, want %q", tc.name, behind, tc.want)
			}
		})
	}
}

func TestAwaitCatchUp_UnreportedGroup(t *testing.T) {
	for want, change := range map[string]func(*edgereelv1.StatusResponse){
		"the registry":           func(s *edgereelv1.StatusResponse) { s.Registry = nil },
		"voters of the registry": func(s *edgereelv1.StatusResponse) { s.Registry.Voters = nil },
		"shard 2":                func(s *edgereelv1.StatusResponse) { s.ShardIds = []uint32{1, 2} },
	} {
		all := levelStatuses()
		for _, status := range all {
			change(status)
		}
		if behind := awaitCatchUp(t.Context(), 0, everyNode, func() statuses { return all }); !strings.Contains(behind[ap], want) {
			t.Errorf("got %q, want %q", behind, want)
		}
	}
}

func TestStatuses_Lag(t *testing.T) {
	all := levelStatuses()
	all[ap].Shards[0].ShardSeq, all[ap].Registry.RegistrySeq = 60, 7
	delete(all, us)
	if got := all.lag(); !maps.Equal(got, map[string]uint64{eu: 0, ap: 42}) {
		t.Errorf("got %v", got)
	}
}

func TestVerify_VoterBehind(t *testing.T) {
	truncate := func(f *files) {
		f.ledger([]string{ap}, func(n *told) {
			next := n.entries[100]
			n.entries, n.head.ShardSeq, n.head.ShardHash = n.entries[:100], next.GetShardSeq()-1, hashBefore(next)
		})
	}
	for _, run := range []string{releasedRun, recorded} {
		for _, c := range []change{
			{"its ledger is short", truncate, SLOMissed, "its saved ledger lacks"},
			{"it caught up too late", func(f *files) {
				f.timeline(func(t *Timeline) {
					t.Events = append(t.Events, Event{Kind: EventBehind, Nodes: []string{ap}, Text: "late"})
				})
			}, SLOMissed, "late"},
			{"it has left the shard", func(f *files) {
				truncate(f)
				f.timeline(func(t *Timeline) {
					t.Cluster = &Cluster{Own: true, Nodes: everyNode, Shards: []Voters{{Shard: 1, Nodes: []string{eu, us}}}}
				})
			}, Pass, ""},
		} {
			f := copyRun(t, run)
			c.make(f)
			r, err := Verify(t.Context(), f.dir)
			if err != nil {
				t.Fatal(err)
			}
			if r.Verdict != c.want || len(r.Reasons) > 1 || !strings.Contains(r.Behind[ap], c.says) {
				t.Errorf("%s, %s: got %s with %q", run, c.name, r.Verdict, r.Reasons)
			}
		}
	}
}
