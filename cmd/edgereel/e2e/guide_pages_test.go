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
	"casino/guide.md": {"reference/wallets.md"},
	"operate/install.md": {
		"operate/members.md", "operate/monitoring.md", "reference/backup.md#Copy a voter",
		"reference/restore.md#Restore a copy of a voter", "operate/disasters.md#Recover from quorum loss",
	},
	"operate/backup.md": {runbook, "operate/disasters.md#Reopen", "reference/takeover.md", reconciliation},
}

const (
	runbook        = "operate/disasters.md#Restore a backup"
	reconciliation = "reference/reconcile.md"
)

// withDisaster surrounds the runbook. Before it, a casino logs in and plays, and the hosts and the
// administrators' files are lost. After it, the wallet of the guide's practice has the same balance,
// even if its deposit is repeated, and the casino plays with that login.
func withDisaster(t *testing.T, steps []block) []block {
	t.Helper()
	const balance = `edgereel wallet show "$(cat wallet.txt)" --cluster casino --json | grep -o '"balance_minor":"*[1-9][0-9]*'`
	commands := 1 // the last one plays
	for _, b := range steps {
		commands += strings.Count(b.script, "\n") + strings.Count(b.script, "&&") + strings.Count(b.script, "|") + strings.Count(b.script, ";")
	}
	if commands > 8 {
		t.Errorf("%s takes %d commands up to the first round, want at most 8", runbook, commands)
	}
	return slices.Concat([]block{
		{script: "edgereel cluster issue-token trial --role operator --login --cluster prod/cluster.json | edgereel cluster login - --name casino\n" +
			"edgereel play --cluster casino --game harbor-lines --rounds 10\n" +
			balance + " > balance.txt\n" +
			"edgereel backup now --cluster prod/cluster.json\n"},
		{kind: "stopped", script: "rm -r prod plan.yaml\n"},
	}, steps, []block{
		{script: `edgereel wallet deposit "$(cat wallet.txt)" --amount 5000 --transaction test-1 --reason test --cluster prod-2/cluster.json` + "\n" +
			balance + " | diff balance.txt -\n" +
			"edgereel play --cluster casino --game harbor-lines --rounds 3\n"},
	})
}

// withMistake prepares what the reconciliation examples assume. A mistaken deposit is followed by
// a real deposit and a payout, and prod-3 is restored to just before the mistake.
func withMistake(examples []block) []block {
	blocks := []block{
		{script: `export EDGEREEL_CLUSTER=prod-2/cluster.json
edgereel play --game harbor-lines --rounds 1 --keep-sessions --history played.jsonl
sed -n 's/.*"round":"\([^"]\{1,\}\)".*/\1/p' played.jsonl | tail -1 > round.txt
wallet=$(cut -d- -f1 round.txt)
edgereel wallet deposit "$wallet" --amount 9900000 --transaction typo --reason "bonus"
edgereel wallet transaction "$wallet" typo --json | sed 's/.*"time_ms":\([0-9]*\).*/\1/' > time.txt
edgereel wallet deposit "$wallet" --amount 50000 --transaction card-1 --reason "card payment"
edgereel wallet withdraw "$wallet" --amount 2000 --transaction out-1 --reason "payout"
edgereel backup now
`},
		{kind: "stopped", script: `edgereel backup restore --target backups --identity backup-key.txt --as takeover \
  --time $(($(cat time.txt) - 1)) --wait 0s --yes --json > restore.json
grep card-1 prod-3/undone-cash.csv
`},
		{kind: "node", script: `edgereel node --config prod-3/nodes/eu-west-1/node.yaml
edgereel node --config prod-3/nodes/us-east-1/node.yaml
edgereel node --config prod-3/nodes/ap-south-1/node.yaml
`},
	}
	for _, b := range examples {
		b.script = strings.ReplaceAll(b.script, "--operator acme", "--operator trial") // the brand that has played
		b.script = "ROUND=$(cat round.txt)\nWALLET=$(cut -d- -f1 round.txt)\n" + b.script
		blocks = append(blocks, b)
	}
	return blocks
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
// The blocks of a continuation are listed under the page that it continues. The two tutorials are
// left out, because followTutorial runs them.
func guideBlocks(t *testing.T) map[string][]block {
	t.Helper()
	pages, err := fs.Glob(os.DirFS(docsDir), "*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]block{"README.md": pageBlocks(t, "../README.md", "")}
	for _, page := range pages {
		if page != "studio/tutorial.md" && page != "studio/slot.md" {
			all[page] = pageBlocks(t, page, "")
		}
	}
	ownTest := pageBlocks(t, "operate/disasters.md", areaRunbook)
	all["operate/disasters.md"] = slices.DeleteFunc(all["operate/disasters.md"], func(b block) bool { return slices.Contains(ownTest, b) })
	plan, _, _ := strings.Cut(all["operate/install.md"][0].script, "edgereel cluster init")
	all["operate/backup.md"] = slices.Insert(all["operate/backup.md"], 0, block{script: plan})
	createBrand, _, _ := strings.Cut(all["casino/guide.md"][0].script, "\n") // "Go live" repeats it
	goLive := block{script: createBrand + " --cluster prod/cluster.json\n"}
	continued := map[string][]block{"operate/install.md": {firstPlayers, goLive}}
	for first, parts := range continuations {
		for _, part := range parts {
			page, title, _ := strings.Cut(part, "#")
			blocks := pageBlocks(t, page, title)
			if len(blocks) == 0 {
				t.Fatalf("%s has no block to run", part)
			}
			all[page] = slices.DeleteFunc(all[page], func(b block) bool { return slices.Contains(blocks, b) })
			switch part {
			case runbook:
				blocks = withDisaster(t, blocks)
			case reconciliation:
				blocks = withMistake(blocks)
			}
			continued[first] = append(continued[first], blocks...)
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
	for _, page := range []string{"README.md", "casino/guide.md", "reference/access.md", "data/reports.md", "operate/backup.md", "operate/install.md"} {
		if len(all[page]) == 0 {
			t.Errorf("%s has no block to run: put <!-- run: dev --> or <!-- run --> above its ```sh blocks", page)
		}
	}
	for _, page := range []string{"operate/disasters.md", "reference/backup.md", "reference/restore.md"} {
		if left := all[page]; len(left) > 0 {
			t.Errorf("%s:%d continues no page: add its section to continuations", page, left[0].line)
		}
	}
}
