package scenario

import (
	"flag"
	"os"
	"testing"

	"github.com/edgereel/edgereel/testkit/reference"
)

var update = flag.Bool("update", false, "write FORMAT.md anew")

const formatPage = `# Scenario files, version 1

A scenario is one YAML document. Unknown keys are rejected. Related keys are described together. Durations are written like ` + "`200ms` or `1m30s`" + `. This page is generated from the code (` + "`go test ./chaos/scenario -update`" + `); ` + "`edgereel-chaos scenarios NAME`" + ` prints a built-in scenario, and ` + "`edgereel-chaos faults`" + ` lists the faults with their parameters, the runners that support them and what they need (` + "`faults`" + `: a node built with that tag).

`

const formatRules = `
Leaders are looked up when a fault is due. A fault that would have no effect is rejected, such as one on the link from a node to itself, a loss of 0 % or a delay below 1 ms.

Faults that hit more nodes at once than the blast radius allows, or a majority of the (at most five) voters without ` + "`allow_quorum_loss`" + `, are rejected before any node starts. Each selector counts as the maximum number of nodes that it could match. With areas, the voters of each area are counted separately, and a link between two areas takes no vote.

The target's links are not faults, and do not count toward the blast radius. A fault adds to them, and healing it restores them. The players' links get only the round trips.

Some faults need preparation: a disk is copied ` + "`age`" + ` before it is restored, and a release is checked up to ` + "`check`" + ` before it goes live. Such a step cannot be scheduled earlier than that. Its nodes are selected when its preparation begins.

On an existing cluster, the cluster's regions, nodes, shards and real links replace ` + "`target`" + `, and the file is checked again against them.

## Recovery time

A player's recovery time is their longest wait from a fault until the next fault or the end of the run. If faults overlap, each is measured at least until it is healed. A wait that is in progress when a fault begins counts from its own beginning.

A wait lasts from a game request or payment until it is served, so a player's pauses do not count. After a failure, it continues until a request of the same kind or a game step is served, or until the player leaves. A refused withdrawal or a refusal for insufficient funds counts as served. Reads do not count. Players retry for as long as the run lasts. Those that a fault adds are not measured.

## Quorum loss

A shard has a quorum while one of its voters can talk to a majority. The verdict works that out from all faults together. A write that is sent over a second after the quorum was lost must not be acknowledged before it returns, or the verdict is ` + "`money_broken`" + `. This check leaves out the time that injecting and healing take, clusters that grow, peers that are selected by role or shard, and faults under which a node can still vote, such as ` + "`flap` and `crash_loop`" + `.

With ` + "`expect: refused-then-resumes`, a run is `aborted`" + ` if no quorum was lost and play went on, or if an existing cluster acknowledged such a write.

A node that several faults have terminated starts when the last of them is healed.
`

// TestFormat keeps FORMAT.md with the code.
func TestFormat(t *testing.T) {
	list := reference.List{
		Root: "../..", Module: "github.com/edgereel/edgereel", Tag: "yaml", Elsewhere: map[string]bool{"chaos/scenario.Selector": true},
	}
	keys, err := list.Fields("", "chaos/scenario", "Scenario")
	if err != nil {
		t.Fatal(err)
	}
	got := formatPage + keys + formatRules
	if *update {
		if err := os.WriteFile("FORMAT.md", []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile("FORMAT.md")
	if err != nil {
		t.Fatal(err)
	}
	if string(want) != got {
		t.Error("FORMAT.md is not what the code says: go test ./chaos/scenario -update")
	}
}
