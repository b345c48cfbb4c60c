package cli

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
)

func TestClusterRecover_Asks(t *testing.T) {
	r := &clusterRecover{To: "prod-2"}
	for typed, ok := range map[string]bool{"prod-2\n": true, "prod-2": true, "yes\n": false, "\n": false, "": false} {
		var shown bytes.Buffer
		err := r.ask(&streams{in: strings.NewReader(typed), err: &shown})
		if (err == nil) != ok || err != nil && !errors.Is(err, errNotConfirmed) {
			t.Errorf("typed %q: %v", typed, err)
		}
		if !strings.Contains(shown.String(), "cannot tell how many") || !strings.Contains(shown.String(), "Type the id of the new cluster") {
			t.Errorf("it asks %q", shown.String())
		}
	}
}

func TestClusterRecover_Prints(t *testing.T) {
	report := newRecoverReport(config.Config{Node: "a", Cluster: "prod"}, []node.GroupRemains{
		{Shard: 1, LastIndex: 231, LastTerm: 3, Term: 4, ShardSeq: 221, Voters: []string{"a", "b", "c"}}, {LastIndex: 9, LastTerm: 2},
	})
	var looked, done bytes.Buffer
	r := &clusterRecover{Config: "node.yaml"}
	if err := r.print(&looked, report); err != nil || !strings.Contains(looked.String(), "Nothing was changed.") {
		t.Errorf("%v, %s", err, &looked)
	}
	report.To, report.Kept = "prod-2", "/data.of-prod"
	if err := r.print(&done, report); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"shard 1 ", "the release registry", "231", "221", "only voter of cluster prod-2", "/data.of-prod", `"cluster: prod-2" into node.yaml`, "cluster certificate --config node.yaml", "cluster join"} {
		if !strings.Contains(done.String(), want) {
			t.Errorf("it does not say %q:\n%s", want, &done)
		}
	}
	r.JSON = true
	var line bytes.Buffer
	if err := r.print(&line, report); err != nil {
		t.Fatal(err)
	}
	const want = `{"schema":1,"node":"a","from":"prod","to":"prod-2","kept":"/data.of-prod","groups":[` +
		`{"shard":1,"last_index":231,"last_term":3,"written_at_ms":0,"shard_seq":221,"voters":["a","b","c"]},` +
		`{"shard":0,"last_index":9,"last_term":2,"written_at_ms":0,"shard_seq":0,"voters":[]}]}` + "\n"
	if line.String() != want {
		t.Errorf("--json prints %s, want %s", &line, want)
	}
}

func TestClusterRecover_PrintsLosses(t *testing.T) {
	report := newRecoverReport(config.Config{}, []node.GroupRemains{{Shard: 1, ShardSeq: 20, LostFromSeq: 21}, {Shard: 2, ShardSeq: 20, LostFromSeq: 18}})
	report.To = "prod-2"
	var out bytes.Buffer
	var command clusterRecover
	err := command.print(&out, report)
	for _, want := range []string{"Shard 1: sequences from 21 on may be lost", "Shard 2: sequences 18 to 20 are lost"} {
		if err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("want %q, got %v:\n%s", want, err, &out)
		}
	}
}

// joinFile is a node's file beside the files it names.
func joinFile(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"ca", "cert", "key", "seeds", "tokens", "directory"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(dir, "node.yaml")
	text := `version: 1
cluster: prod
node: d
region: south
roles: [edge, voter]
data: data
addresses: {public: "127.0.0.1:7001", admin: "127.0.0.1:7101"}
identity: {ca: ca, cert: cert, key: key}
keys: {seeds: seeds, tokens: tokens, directory: directory}
peers:
  - {node: a, region: west, mesh: "127.0.0.1:7002", public: "127.0.0.1:7002"}
  - {node: b, region: east, mesh: "127.0.0.1:7003", public: "127.0.0.1:7003"}
  - {node: c, region: south, mesh: "127.0.0.1:7004", public: "127.0.0.1:7004"}
  - {node: d, region: south, mesh: "127.0.0.1:7001", public: "127.0.0.1:7001"}
shards:
  - {id: 1, home: west, voters: [a, b, c]} # founded by three
  - {id: 2, home: east, voters: [a, b, c]}
operators:
  - {id: demo, jurisdiction: demo, min_cycle_ms: 0, second_approver: false}
`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestClusterJoin_Marks(t *testing.T) {
	status := &statusReport{
		Cluster: "prod", Registry: registryReport{Voters: []string{"a", "b", "c"}},
		Shards:  []shardReport{{Shard: 1, Voters: []string{"a", "b", "c"}}, {Shard: 2, Voters: []string{"a", "b", "c"}}},
		Members: []memberReport{{Node: "a", State: "alive"}, {Node: "c", State: "dead"}},
	}
	path := joinFile(t)
	name, groups, err := (&clusterJoin{Config: path}).mark(status)
	if err != nil || name != "d" || len(groups) != 2 {
		t.Fatalf("%s joins %v, %v", name, groups, err)
	}
	text, _ := os.ReadFile(path)
	if strings.Count(string(text), "join: true") != 2 || !strings.Contains(string(text), "# founded by three") {
		t.Errorf("the file is now\n%s", text)
	}
	// In the place of a voter of the registry it keeps the registry too.
	if _, groups, err := (&clusterJoin{Config: joinFile(t), Replace: "c", Shards: []uint32{2}}).mark(status); err != nil || len(groups) != 2 || groups[0] != 2 || groups[1] != 0 {
		t.Errorf("replacing c joins %v, %v", groups, err)
	}
	extra := *status
	extra.Shards = append([]shardReport{{Shard: 3}}, status.Shards...)
	if _, _, err := (&clusterJoin{Config: joinFile(t), Replace: "c"}).mark(&extra); err != nil {
		t.Errorf("a right file is refused beside a node that lists a shard too many: %v", err)
	}
	for what, spoil := range map[string]func(*statusReport){
		"is for cluster":         func(s *statusReport) { s.Cluster = "other" },
		"lacks shard 3":          func(s *statusReport) { s.Shards = append(s.Shards, shardReport{Shard: 3, ShardSeq: 1}) },
		"cluster decommission d": func(s *statusReport) { s.Shards[0].Voters = []string{"a", "b", "d"} },
		// It has just ended, and the others have not noticed.
		"d still votes": func(s *statusReport) {
			s.Shards[0].Voters, s.Members, s.Unreachable = []string{"a", "b", "d"}, []memberReport{{Node: "d", State: "alive"}}, []string{"d"}
		},
	} {
		bad := *status
		bad.Shards = append([]shardReport{}, status.Shards...)
		spoil(&bad)
		if _, _, err := (&clusterJoin{Config: joinFile(t)}).mark(&bad); err == nil || !strings.Contains(err.Error(), what) {
			t.Errorf("want %q, got %v", what, err)
		}
	}
}

func TestMembersReport(t *testing.T) {
	r := &membersReport{Schema: 1, Node: "d", Replaced: "c", Groups: []votersReport{{1, []string{"a", "b", "d"}}, {0, []string{"a", "b"}}}}
	var out, line bytes.Buffer
	if err := r.print(&out, "votes in"); err != nil {
		t.Fatal(err)
	}
	const want = "d votes in shard 1; its voters are a, b, d\n" +
		"d votes in the release registry; its voters are a, b: one more failure would cost it its quorum, so join another node\n"
	if out.String() != want {
		t.Errorf("prints\n%swant\n%s", &out, want)
	}
	if err := printJSON(&line, r); err != nil {
		t.Fatal(err)
	}
	if line.String() != `{"schema":1,"node":"d","replaced":"c","groups":[{"shard":1,"voters":["a","b","d"]},{"shard":0,"voters":["a","b"]}]}`+"\n" {
		t.Errorf("--json prints %s", &line)
	}
}

func TestChanger_AsksSilentNodesLast(t *testing.T) {
	h := &changer{file: &clusterfile.File{Nodes: []clusterfile.Node{{Node: "a"}, {Node: "b"}, {Node: "c"}}}, silent: []string{"a"}}
	if got := h.nodes(); !slices.Equal(got, []string{"b", "c", "a"}) {
		t.Errorf("it asks %v", got)
	}
}

// Shard 4 has moved to voters that the cluster file does not list, and c may be one of them.
func TestDecommission_NeedsTheVotersOfEveryShard(t *testing.T) {
	(&slowNode{shardIDs: []uint32{1, 2, 3, 4}}).says(t, func(h *changer) error {
		var out strings.Builder
		err := (&clusterDecommission{Node: "c"}).remove(t.Context(), &streams{out: &out}, h)
		if err == nil || !strings.Contains(err.Error(), "edgereel cluster login") {
			t.Errorf("got the error %v and the output %q", err, &out)
		}
		return nil
	})
}
