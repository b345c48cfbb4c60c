//go:build unix

package e2e

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var docsDir = filepath.Join("..", "..", "..", "docs")

// continuations lists, for a page that creates a cluster, the other pages whose examples use
// that cluster, in the order in which they run. "PAGE#Title" selects one section of a page.
var continuations = map[string][]string{
	"operate/install.md": {
		"operate/members.md", "operate/keys.md", "operate/monitoring.md", "operate/backup.md#Copy a voter",
		"operate/disasters.md#Restore a copy of a voter", "operate/disasters.md#Recover from quorum loss",
	},
	"operate/backup.md": {runbook, "operate/takeover.md", "operate/reconcile.md"},
}

const runbook = "operate/disasters.md#Restore a backup"

// withDisaster surrounds the runbook. Before it, a casino logs in and plays, and the hosts and the
// administrators' files are lost. After it, the casino plays with that login.
func withDisaster(t *testing.T, steps []block) []block {
	t.Helper()
	steps = append(steps, block{script: "edgereel play --cluster casino --game harbor-lines --rounds 3\n"})
	commands := 0
	for _, b := range steps {
		commands += strings.Count(b.script, "\n") + strings.Count(b.script, "&&") + strings.Count(b.script, "|") + strings.Count(b.script, ";")
	}
	if commands > 8 {
		t.Errorf("%s takes %d commands up to the first round, want at most 8", runbook, commands)
	}
	return slices.Concat([]block{
		{script: "edgereel cluster token acme --role operator --login --cluster prod/cluster.json | edgereel cluster login - --name casino\n" +
			"edgereel play --cluster casino --game harbor-lines --rounds 10\n" +
			"edgereel backup now --cluster prod/cluster.json\n"},
		{kind: "stopped", script: "rm -r prod plan.yaml\n"},
	}, steps, []block{{script: "edgereel ledger verify --cluster prod-2/cluster.json\n"}})
}

// firstPlayers gives the cluster of the installation guide some history.
var firstPlayers = block{script: "edgereel play --cluster prod/cluster.json --game comet-spins --rounds 20\n"}

// guideSection returns a second-level section of a page under docs, without its heading.
func guideSection(t *testing.T, page, title string) string {
	t.Helper()
	_, section, found := strings.Cut(string(readFile(t, filepath.Join(docsDir, page))), "\n## "+title+"\n")
	if !found {
		t.Fatalf("%s has no section %q", page, title)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	return section
}

// guideBlocks returns the marked blocks of the project's README and of the pages under docs.
// The blocks of a continuation are listed under the page that it continues. The tutorials are
// one directory deeper, and TestGuideCommands runs them.
func guideBlocks(t *testing.T) map[string][]block {
	t.Helper()
	pages, err := fs.Glob(os.DirFS(docsDir), "*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]block{"README.md": pageBlocks(t, "../README.md", "")}
	for _, page := range pages {
		all[page] = pageBlocks(t, page, "")
	}
	continued := map[string][]block{"operate/install.md": {firstPlayers}}
	for first, parts := range continuations {
		for _, part := range parts {
			page, title, _ := strings.Cut(part, "#")
			blocks := pageBlocks(t, page, title)
			if len(blocks) == 0 {
				t.Fatalf("%s has no block to run", part)
			}
			if part == runbook {
				blocks = withDisaster(t, blocks)
			}
			continued[first] = append(continued[first], blocks...)
			all[page] = slices.DeleteFunc(all[page], func(b block) bool { return slices.Contains(blocks, b) })
		}
	}
	for page, blocks := range all {
		if len(blocks) == 0 {
			delete(all, page)
		} else {
			all[page] = append(blocks, continued[page]...)
		}
	}
	return all
}

// pageBlocks returns the marked blocks of a page, or of one section if there is a title.
func pageBlocks(t *testing.T, page, title string) []block {
	t.Helper()
	text := string(readFile(t, filepath.Join(docsDir, page)))
	if title != "" {
		// Blank lines replace the earlier sections, so that blocks keep their line numbers.
		section := guideSection(t, page, title)
		text = strings.Repeat("\n", strings.Count(text[:strings.Index(text, section)], "\n")) + section
	}
	blocks, err := markedBlocks([]byte(text))
	if err != nil {
		t.Fatalf("%s: %v", page, err)
	}
	return blocks
}

// A guide that is renamed, or loses its markers, must not drop out of TestReadmeCommands unnoticed.
func TestGuideBlocks(t *testing.T) {
	all := guideBlocks(t)
	for _, page := range []string{"README.md", "casino/guide.md", "casino/signed-requests.md", "data/reports.md", "operate/backup.md", "operate/install.md"} {
		if len(all[page]) == 0 {
			t.Errorf("%s has no block to run: put <!-- run: dev --> or <!-- run --> above its ```sh blocks", page)
		}
	}
	if left := all["operate/disasters.md"]; len(left) > 0 {
		t.Errorf("operate/disasters.md:%d continues no page: add its section to continuations", left[0].line)
	}
}
