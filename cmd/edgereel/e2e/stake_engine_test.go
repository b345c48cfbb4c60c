//go:build unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

var previewLinks = regexp.MustCompile(`(?s)(http://\S+/launch/\w+).*(http://\S+replay=true\S+)\n`)

// stakePublication writes the output of a math-sdk. A base round pays 0 or 1.91 stakes. A bonus
// always wins and takes several steps, and its second event is larger than a step.
func stakePublication(t *testing.T) string {
	book := func(id, payoutX100 int, eventBytes ...int) string {
		events := make([]string, len(eventBytes))
		for i, n := range eventBytes {
			events[i] = fmt.Sprintf(`{"index":%d,"type":"reveal","board":%q}`, i, strings.Repeat("é", n/2))
		}
		return fmt.Sprintf(`{"id":%d,"payoutMultiplier":%d,"events":[%s]}`+"\n", id, payoutX100, strings.Join(events, ","))
	}
	files := fstest.MapFS{}
	for name, content := range map[string]string{
		"index.json": `{"modes":[{"name":"base","cost":1,"events":"base.jsonl","weights":"base.csv"},
			{"name":"3_scatters","cost":10,"events":"bonus.jsonl","weights":"bonus.csv"}]}`,
		"base.jsonl":  book(1, 0, 2) + book(2, 191, 2),
		"base.csv":    "1,1,0\n2,1,191\n",
		"bonus.jsonl": book(1, 751, 10_000, 20_000, 10_000, 2) + book(2, 1163, 10_000, 20_000, 10_000, 2),
		"bonus.csv":   "1,1,751\n2,1,1163\n",
	} {
		files[name] = &fstest.MapFile{Data: []byte(content)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}

// releaseStakeGame imports a publication, and releases it with a front end from testdata or from an
// absolute path. It returns the front end's path.
func (c *cluster) releaseStakeGame(publication, game, page string, importFlags ...string) string {
	t := c.t
	t.Helper()
	if !filepath.IsAbs(page) {
		page = filepath.Join("testdata", page)
	}
	frontEnd, err := filepath.Abs(page)
	if err != nil {
		t.Fatal(err)
	}
	readFile(t, frontEnd+"/index.html") // Go's test cache has to know of the file
	base := filepath.Join(publication, game)
	runIn(t, publication, nil, c.bin, append([]string{"studio", "import", "stake-engine", publication, "--id", game, "--version", "1.0.0", "--out", base + ".table"}, importFlags...)...)
	pushed := c.studio("push", base+".table", "--par", base+".par.json", "--front-end", frontEnd, "--person", "ann")
	if !strings.Contains(pushed.stderr, "Added the Stake Engine adapter") {
		t.Errorf("push does not mention the adapter:\n%s", pushed.stderr)
	}
	c.studio("approve", game+"@1.0.0", "--person", "ben", "--reason", "a test")
	c.studio("promote", game+"@1.0.0", "--wait", "--person", "ben", "--reason", "a test")
	return frontEnd
}

// TestPages_StakeEngine follows docs/reference/game-releases.md#stake-engine-games. It plays a table that holds wins and
// one that does not, on a cluster and in a preview.
func TestPages_StakeEngine(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	dir := stakePublication(t)
	frontEnd := c.releaseStakeGame(dir, "held", "stake-engine", "--hold-wins")
	c.releaseStakeGame(dir, "unheld", "stake-engine")
	preview := launch(t, c.command("studio", "preview", filepath.Join(dir, "held.table"), "--front-end", frontEnd), syscall.SIGTERM)
	poll.UntilOrReport(t, preview.stderr.String, 2*time.Minute, func() bool { return previewLinks.MatchString(preview.stdout.String()) })
	links := previewLinks.FindStringSubmatch(preview.stdout.String())

	run(c.dev, "stake-engine.test.js", "EDGEREEL_TRUSTED_KEYS="+c.trustedKeys(t, "browser"), "EDGEREEL_PREVIEW="+links[1], "EDGEREEL_REPLAY="+links[2])
	for _, n := range c.file.Nodes {
		c.awaitCaughtUp(n.Node)
	}
	c.ask(new(any), "ledger", "verify")
}
