package cli

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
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
	report := newRecoverReport(config.Config{Node: "a", Cluster: "prod"}, []rebuild.GroupRemains{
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
	for _, want := range []string{"shard 1 ", "the registry", "231", "221", "only voter of cluster prod-2", "/data.of-prod", `"cluster: prod-2" into node.yaml`, "cluster certificate --config node.yaml", "cluster join"} {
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
	report := newRecoverReport(config.Config{}, []rebuild.GroupRemains{{Shard: 1, ShardSeq: 20, LostFromSeq: 21}, {Shard: 2, ShardSeq: 20, LostFromSeq: 18}})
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

func TestMembersReport(t *testing.T) {
	r := &membersReport{Schema: 1, Node: "d", Replaced: "c", Groups: []votersReport{{1, []string{"a", "b", "d"}}, {0, []string{"a", "b"}}}}
	var out, line bytes.Buffer
	if err := r.print(&out, "votes in"); err != nil {
		t.Fatal(err)
	}
	const want = "d votes in shard 1; its voters are a, b, d\n" +
		"d votes in the registry; its voters are a, b: one more failure would cost it its quorum, so join another node\n"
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
