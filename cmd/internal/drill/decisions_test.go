package drill_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// releaseDesk runs the commands of several administrators.
type releaseDesk struct{ *cluster }

// want runs a studio command, and checks its exit code and the texts in its output.
func (d releaseDesk) want(code int, command string, texts ...string) {
	d.t.Helper()
	args := slices.Concat([]string{"studio"}, strings.Fields(command), []string{"--cluster", d.file})
	out, messages := run(d.t, code, args...)
	said := strings.Join(strings.Fields(messages+out), " ") // tables are padded
	for _, text := range texts {
		if !strings.Contains(said, text) {
			d.t.Errorf("%s does not say %q:\n%s%s", command, text, messages, out)
		}
	}
}

// etag returns the flag for the state that `studio show` prints now.
func (d releaseDesk) etag(release string) string {
	d.t.Helper()
	return " --etag " + runJSON[struct{ ETag string }](d.t, 0, "studio", "show", release, "--cluster", d.file).ETag
}

func TestDecisions_ApplyOnlyToWhatTheirAuthorSaw(t *testing.T) {
	tier.CI(t)
	for name, held := range map[string]bool{"activated": false, "before the activation": true} {
		t.Run(name, func(t *testing.T) {
			loopback.Simulate(t, func(t *testing.T) {
				d := startReleaseDesk(t, held)
				d.decideOnReleases()
				d.decideOnRevisions()
				d.want(0, "halt "+game+" --reason overpays")
				if held {
					d.want(0, "releases", "is halted in shards 1, 2, 3: the audit log has the details")
				} else {
					d.want(0, "releases", ": overpays")
				}
			})
		})
	}
}

const (
	firstRelease, nextRelease = game + "@1.0.0", game + "@1.1.0"
	byBen, byCy               = " --person ben --reason same", " --person cy --reason same"
)

func startReleaseDesk(t *testing.T, held bool) releaseDesk {
	dir := t.TempDir()
	run(t, 0, "cluster", "init", "--offline", "--plan", writePlan(t, "prod", ""), "--out", dir)
	for _, name := range regions {
		path := filepath.Join(dir, "nodes", name, "node.yaml")
		check(t, os.WriteFile(path, append(must(os.ReadFile(path))(t), `limits: {rtp_margin: "0.1"}`...), 0o600))
		if held {
			data := must(restore.NodeConfig(provision.Folder(dir), name))(t).Data
			check(t, os.MkdirAll(data, 0o700))
			check(t, os.WriteFile(filepath.Join(data, "upgrade.held"), nil, 0o600))
		}
	}
	d := releaseDesk{startCluster(t, dir)}
	key := filepath.Join(dir, "studio.key")
	run(t, 0, "studio", "keys", "new", "--out", key)
	d.run("studio", "keys", "add", "--studio", "edgereel", "--public", key+".pub", "--person", "root")
	const files = "../../edgereel/e2e/testdata/release/comet-spins-1.1.0"
	rules := string(must(os.ReadFile("../../../games/comet-spins/rules.json"))(t))
	for _, wording := range []string{"is wild", "is very wild", "is quite wild"} { // a release and two revisions
		path := filepath.Join(dir, "rules.json")
		check(t, os.WriteFile(path, []byte(strings.ReplaceAll(rules, "is wild", wording)), 0o600))
		d.run("studio", "push", files+".wasm", "--par", files+".json", "--rules", path,
			"--studio", "edgereel", "--key", key, "--rounds", "3e4", "--person", "ann")
	}
	return d
}

func (d releaseDesk) decideOnReleases() {
	const changed = "has changed since you read it"
	checked := d.etag(nextRelease)
	d.want(0, "approve "+nextRelease+byBen+checked, "is approved")
	d.want(0, "approve "+nextRelease+byBen+checked, "is approved") // a retry
	d.want(cli.ExitFailed, "approve "+nextRelease+byCy+checked, "not_applied", changed)

	// Someone makes another version live after the approval.
	approved := d.etag(nextRelease)
	d.want(cli.ExitFailed, "retire "+firstRelease+byCy, "not_applied", "switches the game off", "--yes")
	d.want(0, "show "+firstRelease, "state live ")
	d.want(0, "retire "+firstRelease+byCy+" --yes", "No version of "+game+" is live.")
	d.want(cli.ExitFailed, "promote "+nextRelease+byBen+approved, changed)
	d.want(0, "approve "+firstRelease+byCy)
	d.want(0, "promote "+firstRelease+byCy)
	d.want(cli.ExitFailed, "promote "+nextRelease+byBen, "cy has made 1.0.0 live", "retires 1.0.0", d.etag(nextRelease))

	d.want(0, "canary "+nextRelease+byBen+" --share 5%")
	canary := d.etag(nextRelease)
	d.want(0, "canary "+nextRelease+byBen+canary+" --share 100%", "is canary 100%")
	d.want(cli.ExitFailed, "canary "+nextRelease+byCy+canary+" --share 1%", "ben last set it to a canary for 100%")
	d.want(0, "promote "+nextRelease+byCy, "A rollback restores 1.0.0.", "is live")
	d.want(0, "canary "+nextRelease+byBen+canary+" --share 100%", "has changed again since", "is live") // a late retry
	d.want(0, "halt "+game+" --reason overpays")
	d.want(0, "rollback "+nextRelease+byBen+" --wait", "The live version is 1.0.0.", "is halted until", "is rolled_back")
	d.want(0, "resume "+game+" --reason corrected")
}

func (d releaseDesk) decideOnRevisions() {
	const first, second = nextRelease + "+r1", nextRelease + "+r2"
	d.want(0, "report "+first, "This is the report of 1.1.0, which does not cover the revision's pay table")
	d.want(0, "approve "+first+byBen)
	d.want(0, "promote "+first+byBen)
	type shown struct {
		Review struct {
			NewComparison string `json:"new_comparison"`
		}
	}
	comparison := runJSON[shown](d.t, 0, "studio", "show", second, "--cluster", d.file).Review.NewComparison
	d.want(0, "approve "+second+byBen+" --accept "+comparison)
	d.want(0, "promote "+second+byBen)
	d.want(0, "show "+second, "rollback restores 1.1.0+r1")
	live := d.etag(second)
	d.want(0, "retire "+first+byCy)
	d.want(cli.ExitFailed, "rollback "+second+byBen+live, "a rollback restores 1.1.0")
	d.want(cli.ExitFailed, "rollback "+second+byBen, "1.1.0+r1 has been retired", "makes 1.1.0 live")
	d.want(0, "rollback "+second+byBen+d.etag(second), "The live version is 1.1.0.")
}

func TestHalt_KeepsItsReasonInAddedShardsAndAfterARestore(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "prod"), "--out", dir)
		d := releaseDesk{startCluster(t, dir)}
		d.awaitReady()
		d.want(0, "halt "+game+" --reason overpays", "is halted in shards 1, 2, 3")
		d.run("cluster", "rebalance", "--add-shards", "eu=1", "--yes", "--pause", "0s")
		d.want(0, "releases", "live, halted", "is halted in shards 1 to 4 by token:", ": overpays")
		d.run("backup", "now")
		d.stop()

		d = releaseDesk{startCluster(t, l.restore(t, "prod-2").dir)}
		d.awaitReady()
		d.want(0, "show "+firstRelease, "live, halted", "is halted in shards 1 to 4 by token:", ": overpays")
		d.want(0, "resume "+game+" --reason corrected", "is resumed in shards 1 to 4")
		d.modulePlayedIn(4)
	})
}
