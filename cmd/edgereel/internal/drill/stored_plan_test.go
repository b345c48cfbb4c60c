package drill_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/cli"
	"github.com/edgereel/edgereel/internal/backup/restore"
	"github.com/edgereel/edgereel/internal/cluster/provision"
	"github.com/edgereel/edgereel/internal/testkit/loopback"
	"github.com/edgereel/edgereel/internal/testkit/tier"
	"github.com/edgereel/edgereel/node/config"
)

// takeOver restores with the plan in the backup, and returns the output directory.
func (l lost) takeOver(t *testing.T, flags ...string) string {
	t.Helper()
	dir := t.TempDir()
	t.Log(run(t, 0, l.command("restore", append(flags, "--as", "takeover", "--out", dir, "--yes")...)...))
	return dir
}

func TestTakeover_NeedsNoPlan(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		configOf := func(dir, node string) config.Config { return must(restore.NodeConfig(provision.Folder(dir), node))(t) }
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "prod"), "--out", dir)
		storage := config.Storage{LocalBytes: 200 << 30, Archive: config.Archive{Target: config.Target{URL: t.TempDir()}}}
		for _, node := range regions {
			cfg := configOf(dir, node)
			cfg.Storage, cfg.ReleaseChecks.SuspendOverpaying, cfg.Raft.TrailingEntries = storage, true, 5000
			check(t, cfg.Write(provision.Folder(dir).Config(node)))
		}
		c := startCluster(t, dir)
		wallet := c.funded(boris)
		address := fmt.Sprint("127.0.0.1:", must(provision.FreePorts(2))(t))
		token := c.run("cluster", "invite", "eu-2", "--role", "voter", "--region", "eu", "--address", address, "--empty")
		run(t, 0, "node", "join", strings.TrimSpace(token), "--out", filepath.Join(dir, "nodes", "eu-2"))
		c.start(configOf(dir, "eu-2"))
		eventually(t, "the admission", func() bool {
			return len(runJSON[struct{ Invitations []any }](t, 0, "cluster", "trust", "--cluster", c.file).Invitations) == 0
		})
		c.run("backup", "now")
		c.stop()

		run(t, cli.ExitUsage, l.command("restore", "--as", "copy", "--yes")...)
		for role, want := range map[string]bool{"copy": false, "takeover": true} {
			if cfg := configOf(l.copy(t).restore(t, "moved", "--as", role).dir, "eu"); cfg.Storage.Archive.Enabled() != want || cfg.ReleaseChecks.SuspendOverpaying != want {
				t.Errorf("a %s with its own plan has %+v and %+v", role, cfg.Storage, cfg.ReleaseChecks)
			}
		}
		next := l.takeOver(t)
		for _, node := range append([]string{"eu-2"}, regions...) {
			old, cfg := configOf(dir, node), configOf(next, node)
			for _, change := range old.Changes(cfg) {
				if section, _, _ := strings.Cut(change.Key, "."); !slices.Contains([]string{"cluster", "data", "identity", "keys", "peers", "shards", "registry"}, section) {
					t.Errorf("%s has lost a setting: %+v", node, change)
				}
			}
			if cfg.Self() != old.Self() || cfg.Cluster != "prod-2" {
				t.Errorf("%s is %+v in %s", node, cfg.Self(), cfg.Cluster)
			}
		}
		c = startCluster(t, next)
		c.deposit(wallet, "later", 1)
		c.run("backup", "now")
		c.stop()

		again := runJSON[struct {
			Backup restore.Outline
			Plan   string
		}](t, 0, l.command("restore", "--as", "takeover", "--dry-run")...)
		path := filepath.Join(t.TempDir(), "plan.yaml")
		check(t, os.WriteFile(path, []byte(again.Plan), 0o600))
		if plan := must(provision.ReadRestorePlan(path))(t); again.Backup.Cluster != "prod-2" || plan.Cluster != "prod-3" || len(plan.AllVoters()) != 4 {
			t.Errorf("the next takeover restores %s with\n%s", again.Backup.Cluster, again.Plan)
		}
	})
}
