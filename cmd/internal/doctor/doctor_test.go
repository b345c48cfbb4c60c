package doctor

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/testkit/tier"
)

var names = []string{"eu", "us", "ap"}

// healthy are three nodes with two shards and metrics.
func healthy(t *testing.T) []Node {
	t.Helper()
	var nodes []Node
	for _, name := range names {
		status := &edgereelv1.StatusResponse{Node: name, Version: "1.0.0", Registry: &edgereelv1.RegistryStatus{Voters: names, Leader: "eu"}}
		for _, other := range names {
			status.Members = append(status.Members, &edgereelv1.Member{Node: other, State: "alive", MeshAddress: other + ":7443", Draining: new(false)})
		}
		for shard := range uint32(2) {
			status.Shards = append(status.Shards, &edgereelv1.ShardStatus{Shard: shard + 1, Leader: "eu", Term: 3, Voters: names})
		}
		nodes = append(nodes, Node{Node: admin.Node{Name: name, Region: name, Status: status}, Metrics: metrics(t, nil)})
	}
	for _, s := range nodes[0].Status.GetShards() {
		s.Health = &edgereelv1.GroupHealth{}
		for _, name := range names {
			s.Health.Voters = append(s.Health.Voters, &edgereelv1.VoterHealth{Node: name, Region: name})
		}
	}
	return nodes
}

// metrics are those of a healthy node, with others at the second reading.
func metrics(t *testing.T, later map[string]float64) *Metrics {
	t.Helper()
	now := time.Now()
	values := map[string]float64{
		`edgereel_certificate_expiry_seconds`:             float64(now.Add(80 * 24 * time.Hour).Unix()),
		`edgereel_clock_seconds`:                          float64(now.UnixMilli()) / 1e3,
		`edgereel_disk_free_bytes`:                        50e9,
		`edgereel_refusals_total{code="x",effect="none"}`: 7,
		`edgereel_incidents_total{game="comet-spins"}`:    0,
		`edgereel_fsync_seconds_sum`:                      10,
		`edgereel_fsync_seconds_count`:                    10000,
		`edgereel_fsync_seconds_bucket{le="+Inf"}`:        10000,
	}
	read := func() (m *Metrics) {
		var text strings.Builder
		for _, kind := range []string{"edgereel_refusals_total counter", "edgereel_incidents_total counter", "edgereel_peer_address_failures_total counter", "edgereel_fsync_seconds histogram"} {
			fmt.Fprintf(&text, "# TYPE %s\n", kind)
		}
		for _, name := range []string{"edgereel_outside_failing", "edgereel_pruning_failing", "edgereel_key_files_failing", "edgereel_certificate_expiry_seconds", "edgereel_clock_seconds", "edgereel_disk_free_bytes", "edgereel_key_provider_up", "edgereel_archive_failing", "edgereel_merkle_tree_failing"} {
			fmt.Fprintf(&text, "# TYPE %s gauge\n", name)
		}
		for name, value := range values {
			fmt.Fprintf(&text, "%s %f\n", name, value)
		}
		parser := expfmt.NewTextParser(model.UTF8Validation)
		families, err := parser.TextToMetricFamilies(strings.NewReader(text.String()))
		if err != nil {
			t.Fatal(err)
		}
		return &Metrics{after: families, at: now}
	}
	before := read()
	for name, value := range later {
		values[name] = value
	}
	after := read()
	after.before = before.after
	return after
}

func silent(n *Node) {
	n.Status, n.Metrics, n.Silence = nil, nil, Silence{Says: "no process listens", Do: "start it"}
}

// Each cause is named first, with what to do, and nothing is found in a healthy cluster.
func TestDiagnose(t *testing.T) {
	if found := Diagnose(healthy(t), nil); len(found) != 0 {
		t.Errorf("a healthy cluster: %+v", found)
	}
	for _, c := range []struct {
		name        string
		harm        func(t *testing.T, n []Node)
		check, says string
		others      int
	}{
		{"a node that ended", func(_ *testing.T, n []Node) { silent(&n[1]) }, "node us", "no process listens", 0},
		{"two nodes that ended", func(_ *testing.T, n []Node) {
			silent(&n[1])
			silent(&n[2])
			for _, s := range n[0].Status.GetShards() {
				s.Leader = ""
			}
		}, "node us", "without it there is no quorum in shards 1, 2", 1},
		{"a token that ended", func(_ *testing.T, n []Node) {
			for i := range n {
				n[i] = Node{Node: admin.Node{Name: n[i].Name}, Silence: Silence{Says: "it refuses", Do: "make a new one", Ours: true}}
			}
		}, "cluster file", "it refuses", 0},
		{"one key provider of two", func(t *testing.T, n []Node) {
			n[0].Metrics = metrics(t, map[string]float64{`edgereel_key_provider_up{provider="age"}`: 1})
			n[1].Metrics = metrics(t, map[string]float64{`edgereel_key_provider_up{provider="age"}`: 1, `edgereel_key_provider_up{provider="transit"}`: 0})
		}, "keys of us", "transit cannot unwrap", 0},
		{"the only key provider", func(t *testing.T, n []Node) {
			n[1].Metrics = metrics(t, map[string]float64{`edgereel_key_provider_up{provider="age"}`: 0})
		}, "keys of us", "could not start again", 0},
		{"a link that is cut", func(_ *testing.T, n []Node) { n[0].Status.Members[2].State = "dead" }, "network", "eu cannot reach ap", 0},
		{"a certificate that ended", func(t *testing.T, n []Node) {
			n[2].Metrics = metrics(t, map[string]float64{`edgereel_certificate_expiry_seconds`: float64(time.Now().Add(-time.Hour).Unix())})
			n[0].Status.Members[2].State = "dead"
		}, "certificate of ap", "expired", 1},
		{"a clock that is off", func(t *testing.T, n []Node) {
			n[0].Metrics = metrics(t, map[string]float64{`edgereel_clock_seconds`: float64(time.Now().Unix() + 60)})
		}, "clock of eu", "it is off by", 0},
		{"a full disk", func(t *testing.T, n []Node) {
			n[1].Metrics = metrics(t, map[string]float64{`edgereel_disk_free_bytes`: 1e8, `edgereel_refusals_total{code="x",effect="none"}`: 9})
		}, "disk of us", "100 MB are free", 1},
		{"a disk that stalls", func(t *testing.T, n []Node) {
			n[1].Metrics = metrics(t, map[string]float64{`edgereel_fsync_seconds_sum`: 20, `edgereel_fsync_seconds_count`: 10100})
		}, "disk of us", "fsync takes 100ms", 0},
		{"a missing key file", func(t *testing.T, n []Node) {
			n[1].Metrics = metrics(t, map[string]float64{`edgereel_key_files_failing{shard="2"}`: 1})
		}, "idempotency keys on us", "may refuse new payments", 0},
		{"no leader although all answer", func(_ *testing.T, n []Node) {
			for i := range n {
				n[i].Status.Shards[1].Leader = ""
			}
		}, "shard 2", "no leader", 0},
		{"restored voters without their data", func(_ *testing.T, n []Node) {
			for _, node := range n {
				node.Status.Shards[1] = &edgereelv1.ShardStatus{Shard: 2}
			}
		}, "shard 2", "every replica that responds is empty", 0},
		{"a replica that differs", func(_ *testing.T, n []Node) { n[2].Status.Shards[0].Trouble = "it differs" }, "shard 1 on ap", "differs", 0},
		{"a supervisor that does not read", func(t *testing.T, n []Node) {
			n[1].Metrics = metrics(t, map[string]float64{`edgereel_outside_failing{what="systemd"}`: 1, `edgereel_outside_failing{what="log"}`: 0})
		}, "supervisor of us", "systemd does not take", 0},
		{"an unreachable archive", func(t *testing.T, n []Node) {
			n[1].Metrics = metrics(t, map[string]float64{`edgereel_archive_failing`: 1})
		}, "archive of us", "cannot reach it", 0},
		{"a Merkle tree that cannot grow", func(t *testing.T, n []Node) {
			n[1].Metrics = metrics(t, map[string]float64{`edgereel_merkle_tree_failing{shard="1"}`: 0, `edgereel_merkle_tree_failing{shard="2"}`: 1})
		}, "proofs of shard 2 on us", "signs no checkpoints", 0},
		{"pruning that is held back", func(t *testing.T, n []Node) {
			n[1].Metrics = metrics(t, map[string]float64{`edgereel_pruning_failing{shard="2",step="agree"}`: 1})
		}, "retention on us", "has not been deleted", 0},
		{"history that is being fetched", func(_ *testing.T, n []Node) {
			n[2].Status.Shards[0].Missing = []*edgereelv1.SequenceRange{{FromSeq: 1, ToSeq: 4096}}
		}, "history of shard 1 on ap", "4096 old operations", 0},
		{"history that is lost", func(_ *testing.T, n []Node) {
			lost := []*edgereelv1.SequenceRange{{FromSeq: 1, ToSeq: 4096}}
			for i := range n {
				n[i].Status.Shards[0].Missing, n[i].Status.Shards[0].Lost = lost, lost
			}
		}, "history of shard 1", "sequences 1 to 4096", 0},
		{"a replica that is behind", func(_ *testing.T, n []Node) {
			n[0].Status.Shards[0].Health.Voters[2].Problem = "5000 entries behind"
		}, "node ap", "in shard 1: 5000 entries", 0},
		{"a game whose module fails", func(t *testing.T, n []Node) {
			n[0].Metrics = metrics(t, map[string]float64{`edgereel_incidents_total{game="comet-spins"}`: 3})
		}, "game comet-spins", "is failing", 0},
		{"a module that is missing", func(_ *testing.T, n []Node) {
			n[1].Status.Modules = []*edgereelv1.ModuleStatus{{Digest: "abc", Trouble: "nobody has it"}}
		}, "games on us", "nobody has it", 0},
		{"two releases", func(_ *testing.T, n []Node) { n[1].Status.Version = "1.1.0" }, "releases", "1.1.0 on us", 0},
		{"no metrics", func(_ *testing.T, n []Node) {
			for i := range n {
				n[i].Metrics = nil
			}
			n[1].Status.Registry.Leader = ""
		}, "registry", "us knows no leader", 3},
		{"a node whose metrics cannot be read", func(_ *testing.T, n []Node) {
			n[1].Metrics, n[1].MetricsErr = nil, errors.New("no response")
		}, "metrics of us", "not checked: no response", 0},
		{"a drained node", func(_ *testing.T, n []Node) { n[1].Status.Members[1].Draining = new(true) }, "node us", "draining", 0},
		{"four voters", func(_ *testing.T, n []Node) { n[0].Status.Shards[0].Voters = []string{"eu", "us", "ap", "sa"} }, "shard 1", "even number", 0},
		{"a shard without a responding replica", func(_ *testing.T, n []Node) { n[0].Status.ShardIds = []uint32{1, 2, 3} }, "shard 3", "not checked", 0},
		{"a wrong clock among two", func(t *testing.T, n []Node) {
			n[0].Metrics, n[1].Metrics = metrics(t, map[string]float64{`edgereel_clock_seconds`: float64(time.Now().Unix() + 60)}), nil
		}, "clock of eu", "this machine", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			nodes := healthy(t)
			c.harm(t, nodes)
			found := Diagnose(nodes, nil)
			if len(found) != 1+c.others || found[0].Check != c.check || !strings.Contains(found[0].Says, c.says) || found[0].Do == "" || found[0].State == finding.Fine {
				t.Errorf("found %+v", found)
			}
		})
	}
}

func TestDiagnose_NodesThatJoinedLater(t *testing.T) {
	nodes := append(healthy(t), Node{Metrics: metrics(t, nil), Node: admin.Node{Name: "edge", Unlisted: true, Status: &edgereelv1.StatusResponse{
		Node: "edge", Version: "1.0.0", Registry: &edgereelv1.RegistryStatus{Voters: names},
		Members: []*edgereelv1.Member{{Node: "edge", State: "alive", Draining: new(false)}},
	}}})
	if found := Diagnose(nodes, nil); len(found) != 0 {
		t.Errorf("a healthy edge: %+v", found)
	}
	silent(&nodes[3])
	if found := Diagnose(nodes, []string{"old"}); len(found) != 2 || !finding.OK(found) {
		t.Errorf("want two warnings for a dead edge and a revoked node: %+v", found)
	}
	nodes[2].Unlisted = true
	silent(&nodes[2])
	if found := Diagnose(nodes, nil); finding.OK(found) || found[0].Check != "node ap" {
		t.Errorf("want a failure for a dead voter: %+v", found)
	}
}

func TestDiagnose_AnEdgeMayStopButMustRespondWhileItRuns(t *testing.T) {
	for state, ok := range map[string]bool{"left": true, "dead": true, "alive": false} {
		nodes := append(healthy(t), Node{Node: admin.Node{Name: "edge"}})
		silent(&nodes[3])
		nodes[0].Status.Members = append(nodes[0].Status.Members, &edgereelv1.Member{Node: "edge", State: state})
		if found := Diagnose(nodes, nil); len(found) != 1 || finding.OK(found) != ok {
			t.Errorf("a silent edge that is %s: %+v", state, found)
		}
	}
}

// A process that is gone, one that stands still and one of another cluster are told apart.
func TestWhySilent(t *testing.T) {
	tier.CI(t)
	listen := func() net.Listener {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
		return l
	}
	gone, frozen := listen(), listen()
	other := httptest.NewTLSServer(http.NotFoundHandler())
	defer other.Close()
	_ = gone.Close() // last, or one of the others could get its port
	failed := &client.Error{Effect: client.NotAppliedRetryable, Code: client.CodeNoAnswer, Err: errors.New("no answer")}
	for address, says := range map[string]string{
		gone.Addr().String(): "no process listens", frozen.Addr().String(): "its process accepts connections but does not respond", other.Listener.Addr().String(): "not signed by the CA",
	} {
		if got := whySilent(t.Context(), address, nil, failed); !strings.Contains(got.Says, says) || got.Do == "" {
			t.Errorf("%q, want %q", got.Says, says)
		}
	}
	if got := whySilent(t.Context(), "", nil, &client.Error{Effect: client.NotApplied, Code: "unauthenticated"}); !got.Ours {
		t.Errorf("a refused token: %+v", got)
	}
}

// A voter behind a dead load balancer needs no restart, and still completes the quorum.
func TestDiagnose_UnreachableVoter(t *testing.T) {
	nodes := healthy(t)
	nodes[0].Metrics = metrics(t, map[string]float64{`edgereel_peer_address_failures_total{peer="ap"}`: 2})
	if found := Diagnose(nodes, nil); len(found) != 1 || !strings.Contains(found[0].Says, "eu cannot reach its address") {
		t.Errorf("with only UDP blocked: %+v", found)
	}
	silent(&nodes[2])
	if found := Diagnose(nodes, nil); len(found) != 1 || finding.OK(found) || found[0].Check != "node ap" || !strings.Contains(found[0].Do, "load balancer") {
		t.Errorf("with TCP blocked too: %+v", found)
	}
	silent(&nodes[1])
	if found := Diagnose(nodes, nil); len(found) != 2 || strings.Contains(fmt.Sprint(found), "no quorum") {
		t.Errorf("with another voter down: %+v", found)
	}
}

func TestDiagnose_LimitIsNotBlamedOnTheToken(t *testing.T) {
	for _, code := range []string{"overloaded", "rate_limited"} {
		c := cluster{nodes: []Node{{Silence: whySilent(t.Context(), "", nil, &client.Error{Effect: client.NotAppliedRetryable, Code: code})}}}
		if c.access(); len(c.found) != 1 || c.found[0].Check != "traffic limits" || strings.Contains(c.found[0].Do, "token") {
			t.Errorf("%s: %+v", code, c.found)
		}
	}
}

func TestDiagnose_RefusedCopy(t *testing.T) {
	nodes := healthy(t)
	for i := range 2 {
		nodes[i].Metrics = metrics(t, map[string]float64{`edgereel_refused_copy{peer="ap",address="192.0.2.7:7443"}`: 1})
	}
	if found := Diagnose(nodes, nil); len(found) != 1 || !finding.OK(found) || found[0].Check != "copy of ap" || strings.Count(found[0].Says, "192.0.2.7:7443") != 1 {
		t.Errorf("got %+v, want one warning with the copy's address", found)
	}
}
