//go:build unix

package e2e

import (
	"context"
	"crypto/rand"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// runAt runs a command with a cluster file that lists only one node.
func (h *hosts) runAt(node string, args ...string) result {
	h.t.Helper()
	file, path := h.readFile(), filepath.Join(h.dir, node+".json")
	file.Nodes = []clusterfile.Node{{Node: node, Region: regionOf(node), API: h.address(node)}}
	h.must(clusterfile.Write(path, file))
	return h.runAny(append(args, "--cluster", path)...)
}

// TestLong_UpgradeRestrictsEdges upgrades a v0.2.0 cluster in the least convenient order,
// under players who use only its edges. It then shuts out a copy of the cluster's files.
func TestLong_UpgradeRestrictsEdges(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	earlier, current := released.V020.Program(t), program(t)
	h := startHostsOf(t, earlier, "")
	h.join("ap-2", "voter", "--replace", "ap-1") // neither node.yaml nor its certificate says that it votes
	h.end("ap-1")
	h.join("eu-e1", "edge")
	h.join("us-e1", "edge")
	voters := []string{"eu-1", "us-1", "ap-2"}
	p := h.playAt([]string{"eu-e1", "us-e1"}) // this build cannot tell whether a brand of v0.2.0 is for tests
	h.bin = current
	startAs := func(node, bin string) {
		h.bin = bin
		h.start(node)
		h.bin = current
		h.awaitLog(node, "node started")
	}
	openWalletAt := func(edge string) error {
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		request := &edgereelv1.OpenWalletRequest{Player: rand.Text(), Currency: "EUR", HomeRegion: "ap"}
		_, err := h.reach(edge).Operator(h.file.OperatorToken).OpenWallet(ctx, request)
		return err
	}
	for _, node := range append([]string{"eu-e1"}, voters...) {
		h.end(node)
		startAs(node, current)
		h.awaitVoters(voters...)
		p.awaitSteps(3, 20, time.Now())
		h.must(openWalletAt("eu-e1"))
		h.must(openWalletAt("us-e1"))
	}

	h.awaitLog("eu-1", "edge restriction scheduled")
	poll.Until(t, "no voter warns of the old edge", time.Minute, func() bool {
		return slices.ContainsFunc(voters, func(node string) bool {
			return strings.Contains(string(readFile(t, h.logFile(node))), "an edge runs an earlier release")
		})
	})
	if out := h.ok(h.runAt("eu-1", "cluster", "trust")); strings.Count(out, "once edges are restricted") != 1 {
		t.Errorf("cluster trust does not name exactly the old edge:\n%s", out)
	}
	h.refused(h.run("cluster", "activate", "--approvals", "by-name"), "us-e1 runs")
	h.must(openWalletAt("us-e1"))

	h.end("us-e1")
	startAs("us-e1", current)
	h.ok(h.run("cluster", "activate", "--approvals", "by-name"))
	h.awaitLog("us-e1", "edges restricted")
	h.ok(h.run("cluster", "login"))
	for _, n := range h.readFile().Nodes {
		if n.Edge == slices.Contains(voters, n.Node) {
			t.Errorf("cluster login wrote %+v", n)
		}
	}
	p.awaitSteps(3, 20, time.Now())
	h.must(openWalletAt("us-e1"))
	h.ok(h.runAny("studio", "keys", "new", "--out", "studio.key"))
	h.ok(h.runAt("us-e1", "studio", "keys", "add", "--studio", "example", "--public", "studio.key.pub", "--person", "admin"))
	// A studio's token cannot discover the voters, so the edge must relay the upload.
	studio := h.readFile()
	studio.Nodes = []clusterfile.Node{{Node: "us-e1", Region: "us", API: h.address("us-e1")}}
	studio.OperatorToken = h.ok(h.run("cluster", "token", "developer", "--studio", "example", "--role", "studio"))
	studioFile := filepath.Join(h.dir, "studio.json")
	h.must(clusterfile.Write(studioFile, studio))
	h.ok(h.runAny(append(append([]string{"studio"}, h.pushExample()...), "--studio", "example", "--key", "studio.key", "--cluster", studioFile)...))

	h.end("us-e1")
	startAs("us-e1", earlier)
	// The refusal is retryable. If the call's deadline cuts off its last attempt, the error
	// says only that, so wait for a call that ends with a response.
	var refusal error
	poll.Until(t, "the old edge does not respond", 2*time.Minute, func() bool {
		refusal = openWalletAt("us-e1")
		return client.CodeOf(refusal) != client.CodeNoAnswer
	})
	if refusal == nil || !strings.Contains(refusal.Error(), "must be upgraded") {
		t.Errorf("an old edge opens a wallet: %v", refusal)
	}
	p.awaitSteps(3, 20, time.Now())
	h.end("us-e1")
	startAs("us-e1", current)

	h.rotate("authority", "seeds", "tokens", "directory")
	p.awaitSteps(3, 20, time.Now())
	signalPID(t, p.pid(), syscall.SIGINT)
	h.verify(p, p.finish(1))
	h.ok(h.run("cluster", "token", "acme", "--role", "operator,auditor,admin", "--into", h.file.Path))
	for _, k := range h.trusted().Keys {
		if k.Kind == "tokens" && k.State == "former" {
			h.ok(h.run("cluster", "revoke", "token-key", k.ID))
		}
	}
	h.awaitLog("eu-1", `"action":"key ended","about":"tokens`)
	// The replaced voter's directory still has the keys that `cluster init` made.
	h.ok(h.runAny("cluster", "token", "eve", "--role", "admin", "--config", h.path("ap-1", "node.yaml"), "--into", h.file.Path))
	h.refused(h.runAt("eu-1", "cluster", "trust"), "token_revoked")
}
