//go:build unix

package e2e

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// typeScriptCounts is the report of the client's test/players.js.
type typeScriptCounts struct {
	Players, Affected int
	Phases            map[string]struct {
		Steps, Attempts, OtherRequests, Connections int
		LongestMS                                   []int // each player's longest wait
	}
}

// Players with a client and connections each keep playing while the busiest region is frozen.
// The script compares every wallet with the results that its player saw.
func TestLong_TypeScriptPlayersOutlastAFreeze(t *testing.T) {
	tier.Long(t)
	project := typeScriptProject(t)
	c := startClusterOf(t, program(t), t.TempDir(), nil, "--shards", "12", "--no-reports")
	c.awaitActivation()
	report := c.runTypeScriptPlayers(t, project)
	t.Logf("%d of %d players used the node that froze", report.Affected, report.Players)
	for _, name := range []string{"arrival", "before", "frozen", "thawed"} {
		p := report.Phases[name]
		slices.Sort(p.LongestMS)
		t.Logf("%s: %d steps, %d attempts, %d other requests, %d new connections; longest wait p50 %d ms, p99 %d ms",
			name, p.Steps, p.Attempts, p.OtherRequests, p.Connections, p.LongestMS[report.Players/2], p.LongestMS[report.Players*99/100])
		connections, others := report.Players/10, p.Steps/2+3*report.Players
		if name == "arrival" {
			connections = len(c.file.Nodes) * report.Players
			others += 4 * connections // a new client measures every node
		}
		// Each player may spend both tokens and those that the steps earn, and retry once during an election.
		attempts := p.Steps + p.Steps/10 + 3*report.Players
		if p.Attempts > attempts || p.OtherRequests > others || p.Connections > connections {
			t.Errorf("%s: want at most %d attempts, %d other requests and %d new connections", name, attempts, others, connections)
		}
	}
	poll.Until(t, "the thawed node has not caught up", time.Minute, func() bool {
		first := c.file.Nodes[0].Node
		heads := c.heads(first)
		behind := func(name string) bool { return !maps.Equal(heads, c.heads(name)) }
		return len(heads) > 0 && !slices.ContainsFunc(c.others(first), behind)
	})
	if r := c.run("ledger", "verify"); r.code != 0 {
		t.Errorf("ledger verify failed: %s%s", r.stdout, r.stderr)
	}
}

// runTypeScriptPlayers runs players.js, and freezes and thaws the node that it names.
func (c *cluster) runTypeScriptPlayers(t *testing.T, project string) typeScriptCounts {
	t.Helper()
	pids := map[string]int{}
	for _, n := range c.file.Nodes {
		pids[n.Node] = c.pidOf(n.Node)
		t.Cleanup(func() { _ = syscall.Kill(pids[n.Node], syscall.SIGCONT) })
	}
	mux, reports := http.NewServeMux(), make(chan typeScriptCounts, 1)
	for path, signal := range map[string]syscall.Signal{"/freeze": syscall.SIGSTOP, "/thaw": syscall.SIGCONT} {
		mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
			if pid := pids[r.FormValue("node")]; pid <= 0 || syscall.Kill(pid, signal) != nil {
				http.NotFound(w, r)
			}
		})
	}
	mux.HandleFunc("/report", func(w http.ResponseWriter, r *http.Request) {
		var report typeScriptCounts
		if err := json.NewDecoder(r.Body).Decode(&report); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
		reports <- report
	})
	control := httptest.NewServer(mux)
	defer control.Close()
	runIn(t, project, []string{
		"EDGEREEL_CLUSTER=" + c.file.Path, "EDGEREEL_CONTROL=" + control.URL, "NODE_EXTRA_CA_CERTS=" + filepath.Join(c.dir, "ca", "ca.pem"),
		"EDGEREEL_TYPESCRIPT_PLAYERS=" + os.Getenv("EDGEREEL_TYPESCRIPT_PLAYERS"), // reading it here keys the test cache
	}, clientTool(t, "node"), "players.js")
	return <-reports
}
