//go:build unix

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestFirstYear does under play what the first year brings. The players know only the
// founders and the first authority, and none of their calls is refused, unknown or lost.
func TestFirstYear(t *testing.T) {
	tier.CI(t)
	window := tier.Soak(0, time.Minute) // the time for which each change's latency is measured
	if window == 0 {
		t.Parallel()
	}
	h := startHosts(t)
	p := h.play(100_000_000, 3, "--pause", "20ms")
	p.awaitSteps(3, 20, time.Time{})
	for _, change := range []struct {
		name string
		do   func()
	}{
		{"quiet", func() {}},
		{"renewal", h.outliveCertificate},
		{"two authorities", func() {
			h.rotate("authority", "authority")
			if log, _ := os.ReadFile(h.logFile("eu-1")); strings.Contains(string(log), "closed a connection that is no longer trusted") {
				t.Error("the change has cut connections of nodes that renewed their certificates")
			}
		}},
		{"keys", func() {
			h.rotate("seeds", "tokens", "directory")
			h.playBeside()
		}},
		{"added region", func() {
			h.join("sa-1", "voter")
			h.awaitVoters("eu-1", "us-1", "ap-1", "sa-1")
		}},
		{"replaced disk", func() {
			kill(t, h.pidOf("us-1"))
			h.hand["us-1"].await(time.Minute)
			h.must(os.RemoveAll(h.path("us-1")))
			h.join("us-1", "voter")
			h.awaitVoters("eu-1", "us-1", "ap-1", "sa-1")
		}},
		{"replaced node", func() {
			h.join("eu-2", "voter", "--replace", "eu-1")
			h.end("eu-1")
			h.ok(h.run("cluster", "revoke", "node", "sa-1"))
			h.end("sa-1")
			h.awaitVoters("eu-2", "us-1", "ap-1")
		}},
		{"quiet again", func() {}},
	} {
		p.measure(change.name, window, change.do)
	}
	p.logWorst(window)
	h.scaleEdges(window)
	signalPID(t, p.pid(), syscall.SIGINT)
	h.verify(p, p.finish(1))
	// Nodes that joined replay the sessions of the new seed key too. With a history, only its
	// players' shards would be replayed.
	var whole verdict
	if h.ask(&whole, "ledger", "verify"); !whole.OK || whole.Unrevealed == 0 {
		t.Errorf("want a sound ledger with open sessions of the new key: %+v", whole)
	}
}

func (h *hosts) rotate(kinds ...string) {
	h.t.Helper()
	for _, kind := range kinds {
		h.ok(h.run("cluster", "rotate", kind))
	}
}

// outliveCertificate gives a node a short certificate, and waits for two renewals: the
// first one has ended by then.
func (h *hosts) outliveCertificate() {
	h.t.Helper()
	h.ok(h.runAny("cluster", "certificate", "--config", h.path("eu-1", "node.yaml"), "--authority", "prod/ca", "--for", "20s"))
	signalPID(h.t, h.pidOf("eu-1"), syscall.SIGHUP)
	h.awaitLog("eu-1", `"trust_seq":2,"action":"certificate renewed"`)
}

// scaleEdges goes from one edge to four and back, under players who know only the edges.
// They double the load, so they have a quiet window of their own.
func (h *hosts) scaleEdges(window time.Duration) {
	h.t.Helper()
	edges := []string{"eu-e1", "eu-e2", "us-e1", "af-e1"}
	h.join(edges[0], "edge")
	p := h.playAt(edges)
	p.measure("quiet, one edge", window, func() {})
	p.measure("edges", window, func() {
		for _, edge := range edges[1:] {
			h.join(edge, "edge")
		}
		if window == 0 { // its burst of rounds would be measured as the cost of edges
			h.playBeside()
		}
		// The first one goes too: it is where the players are.
		for _, edge := range edges[:3] {
			p.awaitSteps(3, 10, time.Now())
			h.end(edge)
		}
	})
	p.logWorst(window)
	signalPID(h.t, p.pid(), syscall.SIGINT)
	report := p.finish(1)
	h.ok(h.run("cluster", "login"))
	h.verify(p, report)
}

// playAt starts three new players, whose cluster file lists only these nodes. Their tokens
// come from the voters.
func (h *hosts) playAt(nodes []string) *playing {
	h.t.Helper()
	h.file = h.readFile()
	file := h.readFile()
	seats, err := load.OpenSeats(h.t.Context(), h.reach(), file.OperatorToken, 3, load.OpenConfig{
		Name: "at-edge", Currency: "EUR", AmountMinor: 100_000_000, TTLSeconds: 3600, HomeRegions: []string{"eu", "us", "ap"},
	})
	h.must(err)
	for _, s := range seats {
		file.Players = append(file.Players, clusterfile.Player{Player: s.Player, Wallet: s.Wallet, Token: s.Token})
	}
	file.Nodes = nil
	for _, node := range nodes {
		file.Nodes = append(file.Nodes, clusterfile.Node{Node: node, Region: regionOf(node), API: h.address(node)})
	}
	path := filepath.Join(h.dir, "edges.json")
	h.must(clusterfile.Write(path, file))
	p := h.playIn(path, 100_000_000, 3, "--pause", "20ms")
	p.awaitSteps(3, 10, time.Time{})
	return p
}

// playBeside has another operator's players open sessions and leave them open.
func (h *hosts) playBeside() {
	h.t.Helper()
	h.ok(h.runAny("cluster", "login", h.ok(h.run("cluster", "issue-token", "rival", "--role", "operator", "--login"))))
	h.ok(h.runAny("play", "--game", "comet-spins", "--rounds", "70", "--players", "7", "--keep-sessions"))
}
