//go:build unix

package e2e

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

// The cluster file lists only a voter without shards, so every command has to find the others.
func TestCommands_FindVotersThatTheClusterFileLacks(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	h := startHosts(t)
	h.join("eu-2", "voter", "--empty")
	h.join("ap-2", "voter", "--empty")
	h.awaitVoters(founders...)

	order := h.ok(h.runAtJoined("cluster", "upgrade", "--to", "99.0.0", "--dry-run"))
	wantOutput(t, order, "The cluster is ready", "eu-1", "us-1", "ap-1", "eu-2", "ap-2")

	// The command must find a voter that has the wallet's shard.
	if r := h.runAtJoined("ledger", "export-round", "0cb30b8a8b7d663d33639ba1b41011ae-41"); r.code != 10 || !strings.Contains(r.stderr, "shard 1 has no round") {
		t.Errorf("ledger export-round: exit code %d\n%s%s", r.code, r.stdout, r.stderr)
	}

	wantOutput(t, h.ok(h.runAtJoined("cluster", "decommission", "ap-1", "--dry-run")), "ap-1 would leave shard 12; its voters are ")
	wantOutput(t, h.ok(h.runAtJoined("cluster", "decommission", "ap-1")), "ap-1 left shard 1;", "ap-1 left shard 12;", "ap-1 left the registry")

	// The vacant votes go to the third region, and not to a second voter in eu.
	h.refused(h.runAtJoined("cluster", "join", "--config", h.path("eu-2", "node.yaml")), "no shard lacks a voter in region eu")
	h.refused(h.runAtJoined("cluster", "join", "--config", h.path("eu-2", "node.yaml"), "--shards", "1"), "region eu would have 2 of the 3 votes of shard 1")
	h.ok(h.runAtJoined("cluster", "join", "--config", h.path("ap-2", "node.yaml")))
	h.awaitVoters("eu-1", "us-1", "ap-2")
}
