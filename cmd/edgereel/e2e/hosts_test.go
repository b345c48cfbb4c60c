//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/poll"
)

// hosts is a cluster as the manual makes it: by init, and by join tokens.
type hosts struct {
	*cluster
	port      int
	addresses map[string]string
}

var founders = []string{"eu-1", "us-1", "ap-1"}

// regionOf is the first part of a node's name.
func regionOf(node string) string { return strings.Split(node, "-")[0] }

func startHosts(t *testing.T) *hosts {
	t.Helper()
	return startHostsOf(t, program(t), "")
}

// startHostsOf adds more to each node.yaml.
func startHostsOf(t *testing.T, bin, more string) *hosts {
	t.Helper()
	return startShardedHosts(t, bin, more, 0)
}

// startShardedHosts uses the binary's default number of shards if shards is 0.
func startShardedHosts(t *testing.T, bin, more string, shards int) *hosts {
	t.Helper()
	home := t.TempDir()
	h := &hosts{cluster: &cluster{t: t, bin: bin, home: home, dir: filepath.Join(home, "prod"), hand: map[string]*process{}}, addresses: map[string]string{}}
	t.Cleanup(h.showLogs)
	var err error
	h.port, err = provision.FreePorts(20)
	h.must(err)
	plan := "cluster: prod\noperators: [{id: acme, jurisdiction: TEST}, {id: rival, jurisdiction: TEST}]\nnodes:\n"
	for _, node := range founders {
		plan += fmt.Sprintf("  - {node: %s, region: %s, address: %q}\n", node, regionOf(node), h.address(node))
	}
	if bin == program(t) { // earlier releases accept names by default
		plan += "approvals: by-name\n"
	}
	if shards != 0 {
		plan += fmt.Sprintf("shards: %d\n", shards)
	}
	h.must(os.WriteFile(filepath.Join(home, "plan.yaml"), []byte(plan), 0o600))
	h.ok(h.runAny("cluster", "init", "--plan", "plan.yaml", "--out", "prod"))
	founded, err := config.Read(h.path(founders[0], "node.yaml"))
	h.must(err)
	h.shards = len(founded.Shards)
	for _, node := range founders {
		h.must(os.WriteFile(h.path(node, "node.yaml"), append(readFile(t, h.path(node, "node.yaml")), more...), 0o600))
		h.start(node)
	}
	h.awaitEverywhere("node started")
	h.awaitVoters(founders...)
	return h
}

func (h *hosts) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// ok gives what a command printed that has to end with 0.
func (h *hosts) ok(r result) string {
	h.t.Helper()
	if r.code != 0 {
		h.t.Fatalf("exit code %d\n%s%s", r.code, r.stdout, r.stderr)
	}
	return strings.TrimSpace(r.stdout)
}

func (h *hosts) refused(r result, why string) {
	h.t.Helper()
	if r.code == 0 || !strings.Contains(r.stderr, why) {
		h.t.Fatalf("exit code %d, want a refusal with %q\n%s%s", r.code, why, r.stdout, r.stderr)
	}
}

func (h *hosts) address(node string) string {
	if h.addresses[node] == "" {
		h.addresses[node] = fmt.Sprint("127.0.0.1:", h.port+2*len(h.addresses))
	}
	return h.addresses[node]
}

func (h *hosts) path(node string, names ...string) string {
	return filepath.Join(append([]string{h.dir, "nodes", node}, names...)...)
}

func (h *hosts) start(node string) {
	h.t.Helper()
	h.must(os.WriteFile(h.logFile(node), nil, 0o600))
	h.startNode(node)
}

func (h *hosts) end(node string) { h.hand[node].end(h.t, syscall.SIGTERM) }

// runAtJoined runs a command with a cluster file that lists only the node eu-2.
func (h *hosts) runAtJoined(args ...string) result {
	h.t.Helper()
	const node = "eu-2"
	file, path := h.readFile(), filepath.Join(h.dir, node+".json")
	file.Nodes = []clusterfile.Node{{Node: node, Region: regionOf(node), API: h.address(node)}}
	h.must(clusterfile.Write(path, file))
	return h.runAny(append(args, "--cluster", path)...)
}

// stopUpgradeStart takes the founders to this build, as a cluster older than v0.8.0 must.
func (h *hosts) stopUpgradeStart() {
	h.t.Helper()
	for _, node := range founders {
		h.end(node)
	}
	h.bin = program(h.t)
	for _, node := range founders {
		h.start(node)
	}
	h.awaitEverywhere("node started")
	h.awaitVoters(founders...)
}

func (h *hosts) awaitLog(node, words string) {
	h.t.Helper()
	poll.Until(h.t, node+" does not log "+words, 3*time.Minute, func() bool {
		log, _ := os.ReadFile(h.logFile(node))
		return strings.Contains(string(log), words)
	})
}

func (h *hosts) invite(node, role string, flags ...string) string {
	h.t.Helper()
	return h.ok(h.run(append([]string{"cluster", "invite", node, "--role", role, "--region", regionOf(node), "--address", h.address(node)}, flags...)...))
}

// join lets a node in by the two commands, and returns when it is admitted.
func (h *hosts) join(node, role string, flags ...string) {
	h.t.Helper()
	h.ok(h.runAny("node", "join", h.invite(node, role, flags...), "--out", h.path(node)))
	h.admit(node)
}

func (h *hosts) admit(node string) {
	h.t.Helper()
	h.start(node)
	h.awaitLog(node, `"action":"node admitted","about":"`+node)
	h.ok(h.run("cluster", "login"))
}

// awaitVoters waits until every group has a leader and exactly these voters.
func (h *hosts) awaitVoters(want ...string) {
	h.t.Helper()
	h.awaitGroups(func(voters []string) bool {
		return slices.Equal(slices.Sorted(slices.Values(voters)), slices.Sorted(slices.Values(want)))
	})
}

// awaitGroups waits until every group has a leader and voters that fit.
func (h *hosts) awaitGroups(fit func(voters []string) bool) {
	h.t.Helper()
	type group struct {
		Leader string
		Voters []string
	}
	var r result
	poll.UntilOrReport(h.t, func() string { return r.stdout + r.stderr }, time.Minute, func() bool {
		var status struct {
			Shards   []group
			Registry group
		}
		r = h.run("cluster", "status", "--json")
		return json.Unmarshal([]byte(r.stdout), &status) == nil && !slices.ContainsFunc(append(status.Shards, status.Registry), func(g group) bool {
			return g.Leader == "" || !fit(g.Voters)
		})
	})
}

// trusted is what `cluster trust --json` says.
type trusted struct {
	Keys []struct {
		ID          string `json:"key_id"`
		Kind, State string
	}
	Events []struct{ By, Person, Action, About string }
}

func (h *hosts) trusted() (report trusted) {
	h.t.Helper()
	h.ask(&report, "cluster", "trust")
	return report
}
