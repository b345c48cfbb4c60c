package scenario

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestReady: every scenario that comes with the program can be carried out.
func TestReady(t *testing.T) {
	used := map[string]bool{}
	for _, name := range ReadyNames() {
		s, _, err := Ready(name)
		if err != nil {
			t.Error(err)
			continue
		}
		if s.Name != name {
			t.Errorf("%s is named %s", name, s.Name)
		}
		if s.SLO.RTOP99 == 0 {
			t.Errorf("%s is held to no recovery time", name)
		}
		for _, i := range s.Plan() {
			used[i.Fault.Name] = true
		}
	}
	if len(used) < 15 {
		t.Errorf("the ready scenarios use %d kinds of faults", len(used))
	}
	if _, _, err := Ready("nothing"); err == nil || !strings.Contains(err.Error(), "kill-leader") {
		t.Errorf("an unknown name gives %v", err)
	}
}

const whole = `version: 1
name: two-faults
proves: One thing. And another.
target: {nodes: [2, 2, 1], shards: 2, rtt: {eu-west/us-east: 80ms}}
load: {players: 3, think: 10ms}
hypothesis: {acked_per_second: 5, p99: 300ms, for: 2s}
method:
  - {at: 5s, every: 10s, until: 26s, fault: kill, select: "region=eu-west & role=leader & count=1", for: 4s}
  - at: 2s
    fault: delay
    with: {by: 40ms}
    select: region=us-east
    peer: region=ap-south
    for: 1s
blast_radius: {nodes: 2}
slo: {rto_p99: 1s}
`

func TestParse_Plan(t *testing.T) {
	s, err := Parse("x.yaml", []byte(whole))
	if err != nil {
		t.Fatal(err)
	}
	var at []time.Duration
	for _, i := range s.Plan() {
		at = append(at, i.At)
	}
	if want := []time.Duration{2e9, 5e9, 15e9, 25e9}; !slices.Equal(at, want) {
		t.Errorf("faults come at %v", at)
	}
	first := s.Plan()[0]
	if first.With["by"] != "40ms" || first.With["jitter"] != "1ms" || first.Line != 9 || first.Peer.Region != "ap-south" {
		t.Errorf("the first fault is %+v", first)
	}
	if s.Length != Duration(35*time.Second) || s.Load.Players != 3 || s.Expect != Continues {
		t.Errorf("%+v", s)
	}
}

// TestVoters: they are spread over the regions, and no even number.
func TestVoters(t *testing.T) {
	for _, tc := range []struct {
		nodes []int
		want  []string
	}{
		{[]int{1, 1}, []string{"a-1"}},
		{[]int{3, 1}, []string{"a-1", "b-1", "a-2"}},
		{[]int{4, 3}, []string{"a-1", "b-1", "a-2", "b-2", "a-3"}},
	} {
		if got := (Target{Regions: []string{"a", "b"}, Nodes: tc.nodes}).Voters(); !slices.Equal(got, tc.want) {
			t.Errorf("%v: %q", tc.nodes, got)
		}
	}
}

// TestShardVoters: spread over the nodes each shard has its own, one in a region.
func TestShardVoters(t *testing.T) {
	target := Target{Regions: []string{"a", "b", "c"}, Nodes: []int{2, 2, 1}, Spread: true}
	for shard, want := range map[int][]string{1: {"a-1", "b-1", "c-1"}, 2: {"a-2", "b-2", "c-1"}, 3: {"a-1", "b-1", "c-1"}} {
		if got := target.ShardVoters(shard); !slices.Equal(got, want) {
			t.Errorf("shard %d: %q", shard, got)
		}
	}
	if target.Spread = false; len(target.ShardVoters(2)) != 5 {
		t.Errorf("%q", target.ShardVoters(2))
	}
}

// TestAt: a cluster that is there takes the target's place, and is checked.
func TestAt(t *testing.T) {
	s, err := Parse("x.yaml", []byte(whole))
	if err != nil {
		t.Fatal(err)
	}
	there := Target{Regions: []string{"eu-west", "us-east", "ap-south", "sa-east"}, Nodes: []int{2, 1, 1, 1}, Shards: 3}
	moved, err := s.At(there)
	if err != nil || moved.Target.Shards != 3 || len(s.Target.Regions) == 4 {
		t.Fatalf("%+v, %v", moved, err)
	}
	there.Regions[0] = "eu-north"
	if _, err := s.At(there); err == nil || !strings.Contains(err.Error(), "no region \"eu-west\"") {
		t.Errorf("a region that is not there: %v", err)
	}
}

// TestParse_Refuses: what cannot be carried out is refused with its line.
func TestParse_Refuses(t *testing.T) {
	for name, tc := range map[string]struct {
		old, new string
		line     int
		says     string
	}{
		"unknown key":          {"load: {", "loud: {", 5, "loud"},
		"unknown key in step":  {"fault: kill", "falt: kill", 8, "falt"},
		"unknown fault":        {"fault: kill", "fault: kil", 8, "kil\" is not known"},
		"negative duration":    {"at: 5s", "at: -5s", 8, "negative"},
		"no duration":          {"think: 10ms", "think: soon", 5, "soon"},
		"unknown region":       {"region=eu-west", "region=mars", 8, "mars"},
		"unknown selector key": {"role=leader", "rule=leader", 8, "rule"},
		"twice a key":          {"role=leader", "region=us-east", 8, "twice"},
		"impossible count":     {"count=1", "count=7", 8, "7"},
		"impossible shard":     {"count=1", "shard=3", 8, "shard 3"},
		"impossible role":      {"role=leader", "role=king", 8, "king"},
		"two busiest":          {"role=leader & count=1", "role=busiest & count=2", 8, "one busiest"},
		"no such parameter":    {"{by: 40ms}", "{by: 40ms, to: 3s}", 9, "to"},
		"missing parameter":    {"    with: {by: 40ms}\n", "", 9, "by"},
		"bad parameter":        {"{by: 40ms}", "{by: far}", 9, "far"},
		"overlaps itself":      {"every: 10s", "every: 3s", 8, "healed"},
		"no time to prepare":   {"fault: kill", "fault: old_disk", 8, "prepared 20s ahead"},
		"endless":              {", until: 26s", "", 8, "until"},
		"no length":            {", for: 4s}", "}", 8, "needs a duration"},
		"peer of a kill":       {"count=1\", for", "count=1\", peer: region=us-east, for", 8, "peer"},
		"too often":            {"every: 10s, until: 26s", "every: 5s, until: 900h", 8, "times"},
		"for ever":             {"at: 5s", "at: 200000h", 8, "longer"},
		"over at once":         {"for: 4s}", "for: 1ns}", 8, "too short to have an effect"},
		"no delay":             {"{by: 40ms}", "{by: 40ns}", 9, "does nothing"},
		"link to itself":       {"region=us-east\n    peer: region=ap-south", "region=ap-south\n    peer: region=ap-south", 9, "same node"},
		"version":              {"version: 1", "version: 2", 0, "version 2"},
		"one sentence":         {"One thing. And another.", "Something", 0, "two sentences"},
		"pair of one":          {"eu-west/us-east", "eu-west/eu-west", 0, "pair"},
		"nodes of others":      {"[2, 2, 1]", "[2, 2]", 0, "2"},
		"no players":           {"players: 3", "players: -3", 0, "players"},
		"two scenarios":        {"slo: {rto_p99: 1s}", "slo: {rto_p99: 1s}\n---\nname: b", 0, "one scenario"},
		"not YAML":             {"method:", "method", 0, ""},
	} {
		text := strings.Replace(whole, tc.old, tc.new, 1)
		if text == whole {
			t.Fatalf("%s changes nothing", name)
		}
		_, err := Parse("x.yaml", []byte(text))
		var refused *Error
		if !errors.As(err, &refused) {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if !slices.ContainsFunc(refused.Problems, func(p Problem) bool {
			return (tc.line == 0 || p.Line == tc.line) && strings.Contains(p.Text, tc.says)
		}) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestIdle: what an earlier build took though it could do nothing is still read
// where a run is judged.
func TestIdle(t *testing.T) {
	path := filepath.Join(t.TempDir(), "played.yaml")
	text := []byte(strings.Replace(whole, "for: 4s}", "for: 1ns}", 1))
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Parse(path, text); err == nil {
		t.Error("a fault of a nanosecond is taken")
	}
	s, err := ReadPlayed(path)
	if err != nil {
		t.Fatal(err)
	}
	if idle := s.Idle(); len(idle) != 1 || idle[0].Line != 8 {
		t.Errorf("%v", idle)
	}
	// In a region of two there is a link to cut.
	s.Method = []Step{{Fault: "cut", For: Duration(time.Second), Select: Selector{Region: "us-east"}, Peer: Selector{Region: "us-east"}}}
	if idle := s.Idle(); len(idle) != 0 {
		t.Errorf("a link within a region: %v", idle)
	}
	s.Method[0].Select.Count, s.Method[0].Peer.Count = 1, 1
	if idle := s.Idle(); len(idle) != 1 {
		t.Errorf("the first node and itself: %v", idle)
	}
}

func TestParse_BlastRadius(t *testing.T) {
	// A whole region of two is two of five voters.
	for radius, ok := range map[string]bool{"{nodes: 1, regions: 1}": true, "{nodes: 1}": false} {
		region := strings.Replace(whole, " & role=leader & count=1", "", 1)
		_, err := Parse("x.yaml", []byte(strings.Replace(region, "{nodes: 2}", radius, 1)))
		if (err == nil) != ok {
			t.Errorf("a region within %s: %v", radius, err)
		}
	}
	base := strings.Replace(whole, `"region=eu-west & role=leader & count=1"`, "count=3", 1)
	for _, tc := range []struct {
		radius string
		ok     bool
	}{
		{"{nodes: 2}", false},
		{"{nodes: 3}", false},
		{"{nodes: 3, allow_quorum_loss: true}", true},
	} {
		_, err := Parse("x.yaml", []byte(strings.Replace(base, "{nodes: 2}", tc.radius, 1)))
		if (err == nil) != tc.ok {
			t.Errorf("%s: %v", tc.radius, err)
		}
	}
	// Two steps that are small alone are too much together.
	both := strings.Replace(whole, "  - at: 2s\n", "  - {at: 6s, fault: pause, select: region=us-east, for: 4s}\n  - at: 2s\n", 1)
	if _, err := Parse("x.yaml", []byte(both)); err == nil {
		t.Error("three of five voters may fail at once")
	}
}

func TestSelector_Choose(t *testing.T) {
	members := []Member{
		{Node: "a1", Region: "a", Leads: []uint32{1}, Votes: []uint32{1, 2}},
		{Node: "a2", Region: "a", Votes: []uint32{1}},
		{Node: "b1", Region: "b", Leads: []uint32{2}, Votes: []uint32{1, 2}},
		{Node: "c1", Region: "c"},
	}
	for text, want := range map[string]string{
		"":                               "a1 a2 b1 c1",
		"region=a":                       "a1 a2",
		"role=leader":                    "a1 b1",
		"role=leader & shard=2":          "b1",
		"role=follower & shard=1":        "a2 b1",
		"region=a & role=follower":       "a2",
		"shard=2":                        "a1 b1",
		"count=2":                        "a1 a2",
		"node=c1":                        "c1",
		"region=c & role=leader":         "",
		" role = follower&count=1 ":      "a2",
		"role=follower&shard=2":          "a1",
		"region=b & role=leader&shard=1": "",
	} {
		s, err := ParseSelector(text)
		if err != nil {
			t.Errorf("%q: %v", text, err)
			continue
		}
		var got []string
		for _, m := range s.Choose(members) {
			got = append(got, m.Node)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q chooses %v", text, got)
		}
		again, err := ParseSelector(s.String())
		if err != nil || again != s {
			t.Errorf("%q is written as %q: %v", text, s, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(whole))
	for _, name := range ReadyNames() {
		_, b, err := Ready(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := Parse("x.yaml", b)
		var refused *Error
		switch {
		case err != nil && !errors.As(err, &refused):
			t.Fatalf("refused with %T", err)
		case err != nil:
			return
		}
		for _, i := range s.Plan() {
			if i.Fault == nil || i.At < 0 || i.For < 0 || i.At+i.For > time.Duration(s.Length) {
				t.Fatalf("%+v of a scenario of %s", i, s.Length)
			}
		}
	})
}

// TestTimes: repeated steps come as often as asked for, in turn, and nothing else of
// the file changes.
func TestTimes(t *testing.T) {
	_, text, err := Ready("kill-busiest-leader")
	if err != nil {
		t.Fatal(err)
	}
	s, changed, err := Times("x.yaml", text, 5)
	if err != nil {
		t.Fatal(err)
	}
	var came []string
	for _, i := range s.Plan() {
		came = append(came, i.At.String()+" "+i.Fault.Name)
	}
	if want := []string{"4s kill", "7s pause_kill", "10s kill", "13s pause_kill", "16s kill"}; !slices.Equal(came, want) {
		t.Errorf("%q", came)
	}
	again, err := Parse("x.yaml", changed)
	if err != nil || len(again.Plan()) != 5 || again.Proves != s.Proves || again.Length != Duration(22500*time.Millisecond) {
		t.Errorf("%+v, %v", again, err)
	}
	for _, times := range []int{-1, 1, maxRepeats + 1} {
		if _, _, err := Times("x.yaml", text, times); err == nil {
			t.Errorf("two repeated steps come %d times", times)
		}
	}
	if _, text, err = Ready("full-disk"); err != nil {
		t.Fatal(err)
	}
	if _, _, err := Times("x.yaml", []byte(strings.Replace(string(text), "every: 18s, until: 23s, ", "", 1)), 3); err == nil {
		t.Error("a step that does not repeat comes three times")
	}
}

// TestSelector_Busiest: it is one leader, the one that answers most.
func TestSelector_Busiest(t *testing.T) {
	members := []Member{
		{Node: "a", Leads: []uint32{1}, Votes: []uint32{1, 2, 3}, Answered: 40},
		{Node: "b", Votes: []uint32{1, 2, 3}, Answered: 90}, // led until now
		{Node: "c", Leads: []uint32{2, 3}, Votes: []uint32{1, 2, 3}, Answered: 50},
	}
	for text, want := range map[string]string{"role=busiest": "c", "role=busiest & shard=1": "a"} {
		s, err := ParseSelector(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Choose(members); len(got) != 1 || got[0].Node != want || !s.Leads() {
			t.Errorf("%s chooses %+v", text, got)
		}
	}
}
