//go:build unix

package e2e

import (
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/objectstore/target"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestLong_BackupRequests measures a default cluster's requests to a real S3 server, and logs
// the time at risk. TestRequests of package shipper covers longer periods and six voters.
func TestLong_BackupRequests(t *testing.T) {
	tier.Long(t)
	server, key := servers.Start(t), filepath.Join(t.TempDir(), "key.txt")
	proxy := servers.NewProxy(t, server)
	recipient, err := backup.NewIdentity(key)
	if err != nil {
		t.Fatal(err)
	}
	settings, err := yaml.Marshal(map[string]config.Backup{"backup": {Target: proxy.Target, Recipients: []string{recipient}}})
	if err != nil {
		t.Fatal(err)
	}
	h := startHostsOf(t, program(t), string(settings))
	h.ok(h.run("backup", "now"))
	store, err := target.Open(server)
	h.must(err)
	defer store.Close()
	identities, err := backup.ReadIdentities(key)
	h.must(err)

	measure := func(name string, period time.Duration) (dollars float64) {
		proxy.Take()
		var oldest time.Duration
		began := time.Now()
		for time.Since(began) < period && wait.For(t.Context(), 250*time.Millisecond) {
			r, err := backup.Open(t.Context(), backup.ReaderConfig{Store: store, Cluster: "prod", Identities: identities})
			h.must(err)
			oldest = max(oldest, time.Since(time.UnixMilli(r.RestorePointMS)))
		}
		counts, days := proxy.Take(), time.Since(began).Hours()/24
		writes, reads := float64(counts.Writes+counts.Lists)/days, float64(counts.Reads)/days
		dollars = 30 * (5*writes + 0.4*reads) / 1e6
		t.Logf("%s: %.0f writes, %.0f reads and %.0f MB read a day, $%.2f a month; the restore point was up to %.1f s old",
			name, writes, reads, float64(counts.ReadBytes)/days/1e6, dollars, oldest.Seconds())
		return dollars
	}
	period := time.Duration(tier.Soak(1, 5)) * time.Minute
	measure("after the start", 30*time.Second)
	if dollars := measure("idle", period); dollars == 0 || dollars > 10 {
		t.Error("an idle cluster must cost at most $10")
	}
	const players = 30
	p := h.playIn(filepath.Join(h.dir, "cluster.json"), 100_000_000, players, "--pause", "1s")
	p.awaitSteps(players, 3, time.Time{})
	if measure("30 rounds a second", period) > 30 {
		t.Error("play must cost at most $30")
	}
	h.hand["ap-1"].end(t, syscall.SIGKILL)
	measure("the uploading voter is killed", 20*time.Second)
	began := time.Now()
	h.ok(h.run("backup", "now"))
	t.Logf("backup now took %.1f s", time.Since(began).Seconds())
}
