package drill_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

// syncByTheGuide runs the guide's rclone command, whose remote is a directory.
func syncByTheGuide(t *testing.T, rclone, from, remote string, flags ...string) {
	t.Helper()
	syncWithRemotes(t, rclone, from, []string{"RCLONE_CONFIG_OFFSITE_TYPE=alias", "RCLONE_CONFIG_OFFSITE_REMOTE=" + remote}, flags...)
}

// syncWithRemotes runs that command with the remotes that the environment variables define.
func syncWithRemotes(t *testing.T, rclone, from string, remotes []string, flags ...string) {
	t.Helper()
	line := regexp.MustCompile(`(?m)^rclone .*`).Find(must(os.ReadFile("../../../docs/operate/backup.md"))(t))
	args := strings.Fields(strings.ReplaceAll(string(line), "'", ""))[1:]
	args[1] = from
	cmd := exec.CommandContext(t.Context(), rclone, append(args, flags...)...)
	cmd.Env = append([]string{"HOME=" + t.TempDir()}, remotes...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", line, err, out)
	}
}

func TestLong_OffSiteRequestsOnlyWhatHasChanged(t *testing.T) {
	tier.Long(t)
	rclone, proxy, dir := servers.Rclone(t), servers.NewProxy(t, servers.Start(t)), t.TempDir()
	write := func(shard int, text string, at time.Time) {
		path := filepath.Join(dir, fmt.Sprint("shard-", shard), "head.json")
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600), os.Chtimes(path, at, at)); err != nil {
			t.Fatal(err)
		}
	}
	const shards = 30
	for shard := range shards {
		write(shard, "old", time.Now().Add(-time.Hour))
	}
	sync := func(from, prefix string) servers.Counts {
		syncWithRemotes(t, rclone, from, []string{
			"RCLONE_CONFIG_S3_TYPE=s3", "RCLONE_CONFIG_S3_PROVIDER=Minio", "RCLONE_CONFIG_S3_NO_CHECK_BUCKET=true", "RCLONE_CONFIG_S3_ENDPOINT=" + proxy.Target.Endpoint,
			"RCLONE_CONFIG_S3_ACCESS_KEY_ID=" + servers.AccessKey, "RCLONE_CONFIG_S3_SECRET_ACCESS_KEY=" + servers.SecretKey,
			"RCLONE_CONFIG_OFFSITE_TYPE=alias", "RCLONE_CONFIG_OFFSITE_REMOTE=s3:" + servers.Bucket + prefix,
		})
		return proxy.Take()
	}
	// The directory is copied to a bucket, and that to a second prefix.
	want := func(changed int64) {
		t.Helper()
		for i, from := range []string{dir, "s3:" + servers.Bucket + "/0/backups"} {
			if got := sync(from, fmt.Sprint("/", i)); got.Writes < changed || got.Writes+got.Lists+got.Reads > 4+5*changed {
				t.Errorf("%d files have changed in %s, and the requests are %+v", changed, from, got)
			}
		}
	}
	want(shards)
	want(0)
	write(0, "new", time.UnixMilli(servers.NextSecond())) // the size stays the same
	want(1)
}

// Virtual time stops while rclone runs, so a second run copies the heads as a slow one would: after
// more entries, a revocation and new snapshots.
func TestOffSite_RestoresToTheLastCompletePoint(t *testing.T) {
	rclone := servers.Rclone(t)
	withBackedUpCluster(t, func(t *testing.T, l lost, _ string, c *cluster) {
		brand, leaver := c.issue("acme"), c.issue("lea", "--operator", "acme")
		c.run("cluster", "revoke", "holder", "acme/lea")
		c.open(carla, "us")
		var beforeMS int64
		for _, id := range []string{"card-2", "card-3", "card-4"} {
			beforeMS = time.Now().UnixMilli()
			c.deposit(l.wallets[anna], id, 100)
			c.block(carla) // which reaches every shard
			c.unblock(carla)
			c.issue(id, "--operator", "acme")
			l.await(t, "prod")
		}
		offSite, remote := l, t.TempDir()
		offSite.target = filepath.Join(remote, "backups")
		syncByTheGuide(t, rclone, l.target, remote)
		listedMS := time.Now().UnixMilli()
		c.deposit(l.wallets[anna], "card-5", 100)
		c.run("cluster", "revoke", "holder", "acme/card-2")
		c.run("backup", "now")
		syncByTheGuide(t, rclone, l.target, remote, "--filter=+ **/heads/*", "--filter=- *")
		c.stop()

		keep := []string{"--as", "takeover", "--keep-credentials", "--yes", "--wait", "0s"}
		offSite.wantDamageJudged(t, keep)
		run(t, cli.ExitVerdict, offSite.command("drill", "--no-record")...)
		run(t, 0, offSite.command("drill", "--off-site")...)
		preview, _ := run(t, 0, offSite.command("restore", append(keep, "--dry-run")...)...)
		r := offSite.restore(t, "prod-2", keep...)
		if at := r.Backup.RestorePointMS; at < beforeMS || at > listedMS || !r.Backup.LacksNewest || len(r.Backup.Missing) > 0 {
			t.Errorf("want a restore point from %d to %d: %+v", beforeMS, listedMS, r.Backup)
		}
		for _, want := range []string{"revocations and self-exclusions after " + restore.TimeText(r.Backup.RestorePointMS), "lacks its newest uploads", "The old voters read " + l.target} {
			if !strings.Contains(preview, want) {
				t.Errorf("want %q in\n%s", want, preview)
			}
		}
		if keys := keysOf(t, r.dir); !keys.Revoked(new(must(keys.Verify(leaver))(t))) {
			t.Error("a revocation in the copy was lost")
		}
		c = startCluster(t, r.dir)
		c.Operator = c.client.Operator(brand)
		// The epoch shows that it was booked again. Repeat would not, because the client may resend it.
		if got := c.deposit(l.wallets[anna], "card-5", 100); got.GetPosition().GetEpoch() != r.Restored.Epoch || got.GetBalanceMinor() != 5400 {
			t.Errorf("the casino repeats its last deposit: %v", got)
		}
	})
}

// wantDamageJudged checks that real damage fails a restore, and costs the credentials only if it
// may hide a revocation.
func (l lost) wantDamageJudged(t *testing.T, keep []string) {
	t.Helper()
	chainOf := func(group uint32) backup.Chain {
		chain, _, err := l.reader(t, "prod").CopiedChain(t.Context(), group, backup.Latest)
		return must(chain, err)(t)
	}
	registry, anyway := chainOf(backup.Registry), append([]string{"--allow-missing"}, keep...)
	d := &damage{lost: l.copy(t), t: t}
	d.remove(registry.Entries[len(registry.Entries)-2].Name)
	d.refuses(t, cli.ExitFailed, "missing_entries", "prod-2", keep...)
	d.refuses(t, cli.ExitFailed, "revocations may be among", "prod-2", anyway...)

	d = &damage{lost: l.copy(t), t: t}
	d.flip(registry.Snapshot)
	d.refuses(t, cli.ExitFailed, "revocations may be among", "prod-2", anyway...)

	d = &damage{lost: l.copy(t), t: t}
	d.remove(l.manifests(t, backup.KindBlob)[0].Object.Name)
	if r := d.restore(t, "prod-2", anyway...); len(r.Backup.Missing) == 0 {
		t.Error("the missing module is not reported")
	}
}
