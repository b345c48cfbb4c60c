package drill_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// takeOver restores with the plan in the backup, and returns the output directory.
func (l lost) takeOver(t *testing.T, flags ...string) string {
	t.Helper()
	dir := t.TempDir()
	t.Log(run(t, 0, l.command("restore", append(flags, "--as", "takeover", "--out", dir, "--yes")...)...))
	return dir
}

// admit adds a node in the first region, and starts it.
func (c *cluster) admit(node string, flags ...string) {
	t, folder := c.t, provision.Folder(filepath.Dir(c.file))
	t.Helper()
	address := fmt.Sprint("127.0.0.1:", must(provision.FreePorts(2))(t))
	token := c.run(append([]string{"cluster", "invite", node, "--region", "eu", "--address", address}, flags...)...)
	run(t, 0, "node", "join", strings.TrimSpace(token), "--out", folder.Node(node))
	c.start(must(restore.NodeConfig(folder, node))(t))
	patience.Until(t, "the admission", func() bool {
		return len(runJSON[struct{ Invitations []any }](t, 0, "cluster", "trust", "--cluster", c.file).Invitations) == 0
	})
}

func wantTexts(t *testing.T, output string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(output, text) {
			t.Errorf("want %q in\n%s", text, output)
		}
	}
}

func TestTakeover_NeedsNoPlan(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	server := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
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
		c.admit("eu-2", "--role", "voter", "--empty")
		c.admit("eu-edge", "--role", "edge")

		// A seamless brand goes live as its guide says, without a restart.
		const casinoKey = "the-key-of-the-casino"
		casino := config.SeamlessWallet{Operator: "nova", URL: server.URL, KeyFile: filepath.Join(t.TempDir(), "nova.key")}
		check(t, os.WriteFile(casino.KeyFile, []byte(casinoKey), 0o600))
		c.run("operator", "create", "nova", "--jurisdiction", "SE", "--seamless", "--reason", "contract")
		c.run("backup", "now")
		for _, node := range append([]string{"eu-2"}, regions...) {
			cfg := configOf(dir, node)
			cfg.SeamlessWallets, cfg.CORS.AllowedOrigins = []config.SeamlessWallet{casino}, []string{"https://nova.example"}
			check(t, cfg.Write(provision.Folder(dir).Config(node)))
			check(t, c.voters[node].Reconfigure(cfg))
		}
		c.run("backup", "now")
		c.stop()

		run(t, cli.ExitUsage, l.command("restore", "--as", "copy", "--yes")...)
		moved := t.TempDir()
		steps, outline := run(t, 0, l.copy(t).command("restore", "--as", "takeover", "--plan", l.plan(t, "moved"), "--out", moved, "--yes")...)
		wantTexts(t, outline+steps, "local_bytes", casino.URL, "afterwards: eu-edge.")
		// A script for v0.4.0 appends the sections that its plan could not have.
		file := provision.Folder(moved).Config("eu")
		check(t, os.WriteFile(file, append(must(os.ReadFile(file))(t), "storage: {}\ntelemetry: {}\nseamless_wallets: []\n"...), 0o600))
		if !configOf(moved, "eu").ReleaseChecks.SuspendOverpaying {
			t.Error("a takeover with its own plan no longer suspends overpaying games")
		}

		next, staging, forCopy := t.TempDir(), t.TempDir(), l.copy(t)
		steps, outline = run(t, 0, l.command("restore", "--as", "takeover", "--out", next, "--yes")...)
		t.Log(outline, steps)
		wantTexts(t, steps, casino.KeyFile, "--resume-outbox", "node wrap")
		if strings.Contains(outline, "lacks these settings") {
			t.Error("the restore asks for settings that it has restored")
		}
		if keys := l.reader(t, "prod").Keys; strings.Contains(string(keys.Settings)+string(keys.Plan), casinoKey) {
			t.Error("the backup has the key of the casino's wallet")
		}
		run(t, 0, forCopy.command("restore", "--as", "copy", "--plan", filepath.Join(next, "plan.yaml"), "--out", staging, "--yes")...)
		if cfg := configOf(staging, "eu"); cfg.Storage.Archive.Enabled() || len(cfg.SeamlessWallets) > 0 {
			t.Errorf("a copy with production's plan has %+v and %+v", cfg.Storage, cfg.SeamlessWallets)
		}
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
		c.run("operator", "set", "nova", "--resume-outbox", "--reason", "the old cluster has stopped")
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

// These are the steps of the members guide for a lost disk.
func TestLostDisk_KeepsTheNodesAddresses(t *testing.T) {
	tier.CI(t)
	withBackedUpCluster(t, func(t *testing.T, l lost, dir string, c *cluster) {
		folder := provision.Folder(dir)
		old := must(restore.NodeConfig(folder, "us"))(t)
		admin := fmt.Sprint("127.0.0.1:", must(provision.FreePorts(1))(t))
		text := strings.Replace(string(must(os.ReadFile(folder.Config("us")))(t)), old.Addresses.Admin, admin, 1)
		check(t, c.voters["us"].Close())
		check(t, os.RemoveAll(folder.Node("us")))
		check(t, os.Mkdir(folder.Node("us"), 0o700))
		check(t, os.WriteFile(folder.Config("us"), []byte(text), 0o600))

		token := c.run("cluster", "invite", "us", "--role", "voter", "--region", "us", "--address", old.Self().Public)
		if _, said := run(t, 0, "node", "join", strings.TrimSpace(token), "--out", folder.Node("us")); !strings.Contains(said, "metrics on "+admin) {
			t.Errorf("the join prints %s", said)
		}
		c.start(must(restore.NodeConfig(folder, "us"))(t))
		patience.Until(t, "the third vote", func() bool { return strings.Contains(c.run("cluster", "status"), "one voter (ap, eu, us)") })
		check(t, c.voters["eu"].Close())
		c.deposit(l.wallets[anna], "card-2", 1)
	})
}
