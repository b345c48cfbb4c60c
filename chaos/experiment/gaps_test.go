package experiment

import (
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
)

// steps are answers of one player, each asked for when the one before arrived.
func steps(wallet string, shard uint32, at ...float64) (all []history.Record) {
	for i, s := range at[1:] {
		r := op(wallet, at[i], s, history.Applied)
		r.Shard = shard
		all = append(all, r)
	}
	return all
}

// TestGaps: what players waited is the fault's until they are answered again, then the
// return's, and shards whose leader was not hit do not flatter the kill.
func TestGaps(t *testing.T) {
	r := &Result{
		Timeline: Timeline{BeganNS: seconds(100), EndedNS: seconds(130), Events: []Event{
			{AtNS: seconds(100), Kind: EventLeader, Shard: 1, Nodes: []string{"a"}},
			{AtNS: seconds(100), Kind: EventLeader, Shard: 2, Nodes: []string{"b"}},
			{AtNS: seconds(101), Kind: EventSteady},
			{AtNS: seconds(110), Kind: EventInject, ID: 1, Fault: "kill", Nodes: []string{"a"}},
			{AtNS: seconds(110.5), Kind: EventLeader, Shard: 1, Nodes: []string{"b"}, LeaderlessNS: seconds(0.4)},
			{AtNS: seconds(112), Kind: EventHeal, ID: 1},
			{AtNS: seconds(120), Kind: EventInject, ID: 2, Fault: "kill", Nodes: []string{"b"}},
			{AtNS: seconds(123.5), Kind: EventLeader, Shard: 1, Nodes: []string{"c"}, LeaderlessNS: seconds(3.4)},
			{AtNS: seconds(122), Kind: EventHeal, ID: 2},
		}},
		Records: slices.Concat(
			steps("p", 1, 102, 102.1, 102.2, 109.9, 110.005, 110.6, 110.7, 111.7, 112.1, 112.4, 119.9, 123.6, 123.7),
			steps("q", 2, 102, 102.1, 102.2, 109.95, 110.05, 111.95, 112.05, 119.95, 120.2, 121.9, 122.1),
		),
	}
	r.Records = inOrder(r.Records)
	r.measureFaults()
	want := [][]Gap{
		{{Shard: 1, Led: true, FaultMS: 1000, ReturnMS: 7500, LeaderlessMS: 400}, {Shard: 2, FaultMS: 1900, ReturnMS: 7900}},
		{{Shard: 1, Led: true, FaultMS: 3700, ReturnMS: 100, LeaderlessMS: 3400}, {Shard: 2, Led: true, FaultMS: 1700, ReturnMS: 200}},
	}
	for i, o := range r.Faults {
		if !slices.Equal(o.Shards, want[i]) {
			t.Errorf("fault %d: %+v", i+1, o.Shards)
		}
	}
	if g := r.Gaps; g.Fault != (Spread{3, 1700, 3700, 3700}) || g.Return.Count != 4 || g.Leaderless.MaxMS != 3400 || g.Usual.P50MS != 100 || g.Noticed != 1 {
		t.Errorf("%+v", g)
	}
	if o := r.Timeline.leaderlessObjective(2 * time.Second); !strings.Contains(o.Reason, "shard 1 had no leader for 3400 ms until 23.5 s") {
		t.Errorf("%+v", o)
	}
}

// TestLearn: a shard has a leader as long as one speaks for itself; what others say
// counts for a later term only.
func TestLearn(t *testing.T) {
	r := &run{leaders: map[uint32]leader{}}
	began := time.Unix(1000, 0)
	for i, step := range []struct {
		at        time.Duration
		by, names string
		term      uint64
		without   time.Duration // -1: nothing is new
	}{
		{0, "b", "a", 2, 0},
		{50 * time.Millisecond, "a", "a", 2, -1},
		{100 * time.Millisecond, "a", "a", 2, -1},
		{300 * time.Millisecond, "b", "a", 2, -1}, // has not noticed yet
		{400 * time.Millisecond, "b", "", 2, -1},
		{500 * time.Millisecond, "c", "b", 3, 400 * time.Millisecond},
		{550 * time.Millisecond, "a", "a", 2, -1}, // woke up and knows nothing
		{560 * time.Millisecond, "b", "b", 3, -1},
		{960 * time.Millisecond, "b", "b", 3, 400 * time.Millisecond}, // stood still and leads again
	} {
		events := r.learn(step.by, began.Add(step.at), []*edgereelv1.ShardStatus{{Shard: 1, Leader: step.names, Term: step.term}})
		if len(events) == 0 && step.without < 0 {
			continue
		}
		if len(events) != 1 || time.Duration(events[0].LeaderlessNS) != step.without || events[0].Nodes[0] != step.names {
			t.Errorf("step %d: %+v", i, events)
		}
	}
}

// TestDrawPauses: a failing node stands still once or thrice, for 0.2 to 0.4 s, and the
// seed decides.
func TestDrawPauses(t *testing.T) {
	counts := map[int]int{}
	for seed := range uint64(200) {
		pauses, going := drawPauses(newChance(seed, time.Second))
		again, _ := drawPauses(newChance(seed, time.Second))
		counts[len(pauses)]++
		if !slices.Equal(pauses, again) || len(going) != len(pauses) || slices.Min(pauses) < 200*time.Millisecond || slices.Max(pauses) > 400*time.Millisecond {
			t.Errorf("%v, %v, then %v", pauses, going, again)
		}
	}
	if len(counts) != 2 || counts[1] < 60 || counts[3] < 60 {
		t.Errorf("%v", counts)
	}
}

func TestParsePressure(t *testing.T) {
	const text = "some avg10=99.72 avg60=99.49 avg300=95.54 total=10204433930\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=0\n"
	if waited, told := parsePressure(text); !told || waited != 10204433930*time.Microsecond {
		t.Errorf("%s, %v", waited, told)
	}
	for _, text := range []string{"", "some total=", "full total=1\n"} {
		if waited, told := parsePressure(text); told {
			t.Errorf("%q is %s", text, waited)
		}
	}
}
