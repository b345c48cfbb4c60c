//go:build unix

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/swap"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// reviewedGame is too large to enumerate.
const (
	reviewedGame    = "comet-spins"
	reviewedRelease = reviewedGame + "@1.0.1"
	reviewReason    = "lab certificate <b>2291</b>"
	reviewTimeout   = 10 * time.Minute
)

// unprovable makes a node ask for a margin that it cannot reach within the budget.
func unprovable(budgetSeconds string) []string {
	return []string{"EDGEREEL_LIMITS_RTP_MARGIN=0.0001", "EDGEREEL_CHECKS_BUDGET_CPU_SECONDS=" + budgetSeconds}
}

type reviewed struct {
	State, Report string
	Check         struct{ Node string }
	History       []struct {
		Reason   string
		Accepted string `json:"accepted_report"`
	}
}

func (c *cluster) showReviewed() (r reviewed) {
	c.t.Helper()
	c.ask(&r, "studio", "show", reviewedRelease)
	return r
}

// pushAndDetach interrupts a push after its estimate. It returns the push's arguments.
func (c *cluster) pushAndDetach(flags ...string) []string {
	c.t.Helper()
	module, sheet, err := swap.Next(reviewedGame)
	if err != nil {
		c.t.Fatal(err)
	}
	for name, content := range map[string][]byte{"reviewed.wasm": module, "reviewed.json": sheet} {
		if err := os.WriteFile(filepath.Join(c.home, name), content, 0o600); err != nil {
			c.t.Fatal(err)
		}
	}
	args := append([]string{"studio", "push", "reviewed.wasm", "--par", "reviewed.json"}, flags...)
	p := launch(c.t, c.command(args...), syscall.SIGKILL)
	poll.UntilOrReport(c.t, p.stderr.String, reviewTimeout, func() bool {
		if p.ended() {
			c.t.Fatalf("the push ended without an estimate:\n%s%s", p.stderr.String(), p.stdout.String())
		}
		return strings.Contains(p.stderr.String(), "will probably need review")
	})
	p.end(c.t, syscall.SIGINT)
	if said := p.stderr.String(); !strings.Contains(said, "The check will take about") || !strings.Contains(said, "To reattach") {
		c.t.Errorf("the interrupted push said:\n%s", said)
	}
	return args
}

func (c *cluster) awaitCheckpoint(node string) {
	c.t.Helper()
	poll.Until(c.t, node+" has no checkpoint", reviewTimeout, func() bool {
		files, _ := filepath.Glob(filepath.Join(c.dir, "nodes", node, "data", "checks", strings.Repeat("?", 64)))
		return len(files) > 0
	})
}

// awaitReview reattaches to a push, and expects that a plain approval is then refused.
func (c *cluster) awaitReview(push []string) reviewed {
	c.t.Helper()
	p := launch(c.t, c.command(push...), syscall.SIGKILL)
	if !p.await(reviewTimeout) || p.code() != 10 {
		c.t.Fatalf("the repeated push did not exit with code 10:\n%s%s", p.stderr.String(), p.stdout.String())
	}
	c.refusedStudio("needs review", "approve", reviewedRelease, "--person", "ben", "--reason", "looks fine")
	r := c.showReviewed()
	if r.State != "needs_review" || len(r.History) != 2 {
		c.t.Fatalf("want one check that needs review, got %+v", r)
	}
	return r
}

func (c *cluster) checkAccepted() {
	c.t.Helper()
	r := c.showReviewed()
	if last := r.History[len(r.History)-1]; r.State != "approved" || last.Accepted != r.Report || last.Reason != reviewReason {
		c.t.Errorf("the acceptance is not in the history: %+v", r)
	}
	if out := c.studio("show", reviewedRelease, "--wait").stdout; !strings.Contains(out, "with a 99.9% confidence interval") {
		c.t.Errorf("the release does not show the interval that was reached:\n%s", out)
	}
}

// TestLong_PagesReview loses the voter of a running check. A client waits for the
// verdict, which is then accepted in the console and with the CLI.
func TestLong_PagesReview(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startClusterWith(t, t.TempDir(), append(unprovable("45"), "EDGEREEL_CHECKS_WORKERS=1"))
	poll.Until(t, "the registry's rules are not active", time.Minute, func() bool {
		return strings.Contains(c.run("studio", "reject", reviewedRelease, "--person", "ben").stderr, "unknown_version")
	})
	push := c.pushAndDetach("--person", "ann", "--cluster", filepath.Join(c.dir, "cluster.json"))
	lost := c.showReviewed().Check.Node
	for _, node := range c.others(lost) {
		c.awaitCheckpoint(node)
	}
	signalPID(t, c.pidOf(lost), syscall.SIGKILL)

	r := c.awaitReview(push)
	if !slices.ContainsFunc(c.others(lost), func(node string) bool {
		return strings.Contains(string(readFile(t, c.logFile(node))), `"resumed":true`)
	}) {
		t.Error("no other voter resumed the check from its checkpoint")
	}
	c.startNode(lost)
	c.awaitCaughtUp(lost)
	run(c.dev, "review.test.js", "EDGEREEL_TRUSTED_KEYS="+c.trustedKeys(t, "browser"), "EDGEREEL_REASON="+reviewReason)
	c.checkAccepted()

	c.studio("retire", reviewedRelease, "--person", "ben")
	c.studio("approve", reviewedRelease, "--person", "ben", "--accept", r.Report[:12], "--reason", reviewReason)
	c.checkAccepted()
}

// TestLong_PagesRevision gives an outdated revision its new review in the console.
func TestLong_PagesRevision(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	original, rules := string(readFile(t, "../../../games/comet-spins/rules.json")), filepath.Join(t.TempDir(), "rules.json")
	push := func(oldAndNew ...string) {
		write(t, rules, []byte(strings.NewReplacer(oldAndNew...).Replace(original)))
		c.run("studio", "push", releaseFile(t, newVersion, ".wasm"), "--par", releaseFile(t, newVersion, ".json"), "--rules", rules, "--person", "ann", "--rounds", checkRounds)
	}
	const first = releasedGame + "@" + newVersion + "+r1"
	push()
	// The prize stays the same, so a later revision that keeps it needs no review of its own.
	push(`"100"`, `"100.0"`)
	c.studio("approve", first, "--accept", c.show(newVersion).Report, "--person", "ben", "--reason", "by mistake")
	c.studio("promote", first, "--person", "ben")
	push(`"100"`, `"100.0"`, "is wild", "is <b>wild</b>")
	c.studio("rollback", first, "--person", "ben")
	run(c.dev, "revision.test.js", "EDGEREEL_TRUSTED_KEYS="+c.trustedKeys(t, "browser"))
}
