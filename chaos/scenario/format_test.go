package scenario

import (
	"flag"
	"os"
	"testing"

	"github.com/edgereel/edgereel/internal/reference"
)

var update = flag.Bool("update", false, "write FORMAT.md anew")

const formatPage = `# Scenario files, version 1

One YAML document. Unknown keys are refused. A key that its neighbour's sentence explains has no item of its own. Times are written like ` + "`200ms` or `1m30s`" + `. This page is written from the code (` + "`go test ./chaos/scenario -update`" + `); ` + "`edgereel-chaos scenarios NAME`" + ` prints a ready file, and ` + "`edgereel-chaos faults`" + ` lists the faults with their parameters, the levels that have them and what they need (` + "`faults`" + `: a node built with that tag).

`

const formatRules = `
Who leads is asked when a fault is due. A fault that could do nothing is refused: on the link from a node to itself, with a loss of 0 %, a delay below 1 ms.

Faults that hit more nodes at once than the blast radius admits, or a majority of the (at most five) voters without ` + "`allow_quorum_loss`" + `, are refused before anything is started: each selector counts with the most it could hit.

Some faults are prepared: a disk is copied ` + "`age`" + ` before it is put back, a release is checked up to ` + "`check`" + ` before it goes live. Such a step cannot come earlier than that, and whom it hits is asked when its preparation begins.

On a cluster that is there its own regions, nodes and shards take the place of ` + "`target`" + `, and the file is checked again against them.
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
