package drill_test

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// disks maps the data directories of a stopped cluster to their copies.
type disks map[string]string

func dataDirs(t *testing.T, dir string) []string {
	t.Helper()
	return must(filepath.Glob(filepath.Join(dir, "nodes", "*", "data")))(t)
}

func copyDisks(t *testing.T, dir string) disks {
	t.Helper()
	d := disks{}
	for _, data := range dataDirs(t, dir) {
		d[data] = t.TempDir()
		check(t, os.CopyFS(d[data], os.DirFS(data)))
	}
	return d
}

// mount moves the copies into place. A node without a copy gets an empty disk.
func (d disks) mount(t *testing.T, dir string) {
	t.Helper()
	for _, data := range dataDirs(t, dir) {
		check(t, os.RemoveAll(data))
	}
	for data, kept := range d {
		check(t, os.Rename(kept, data))
	}
}

func (l lost) backupFiles(t *testing.T, cluster string) map[string][]byte {
	t.Helper()
	l.target = filepath.Join(l.target, cluster)
	return l.files(t)
}

func (l lost) wantUnchanged(t *testing.T, cluster string, before map[string][]byte) {
	t.Helper()
	if after := l.backupFiles(t, cluster); !maps.EqualFunc(before, after, bytes.Equal) {
		t.Errorf("the backup of %s has changed; it had %d files and has %d", cluster, len(before), len(after))
	}
}

// unmount makes the target unreachable until the returned function is called.
func (l lost) unmount(t *testing.T) (mount func()) {
	t.Helper()
	check(t, os.Rename(l.target, l.target+".away"))
	return func() { check(t, os.Rename(l.target+".away", l.target)) }
}

// wantRefused repeats a write until the fence refuses it. No attempt may succeed.
func (c *cluster) wantRefused(write func(context.Context) error) {
	c.t.Helper()
	patience.Until(c.t, "the refusal", func() bool {
		ctx, cancel := context.WithTimeout(c.t.Context(), 2*time.Second)
		defer cancel()
		err := write(ctx)
		if err == nil {
			c.t.Fatal("a cluster that is behind its backup took a write")
		}
		return client.CodeOf(err) == "cluster_replaced"
	})
}

func (c *cluster) wantFenced() {
	c.t.Helper()
	for _, region := range regions {
		c.wantRefused(func(ctx context.Context) error {
			_, err := c.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: "new-in-" + region, Currency: "EUR", HomeRegion: region})
			return err
		})
	}
}

// withBackedUpCluster runs a test with a cluster in which Anna has deposited 50.00 EUR.
func withBackedUpCluster(t *testing.T, test func(t *testing.T, l lost, dir string, c *cluster)) {
	t.Helper()
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "prod"), "--out", dir)
		c := startCluster(t, dir)
		l.wallets[anna] = c.open(anna, "eu")
		c.deposit(l.wallets[anna], "card-1", 5000)
		c.run("backup", "now")
		test(t, l, dir, c)
	})
}

func TestBehind_EmptyDisks(t *testing.T) {
	tier.CI(t)
	withBackedUpCluster(t, func(t *testing.T, l lost, dir string, c *cluster) {
		foreign := l.reader(t, "prod").Keys
		c.block(anna)
		c.run("cluster", "rotate", "seeds")
		c.run("backup", "now")
		c.stop()
		before := l.backupFiles(t, "prod")
		disks{}.mount(t, dir)

		c = startCluster(t, dir)
		c.wantFenced()
		for _, holder := range []string{"t1", "t2", "t3"} {
			c.run("cluster", "issue-token", holder, "--role", "auditor", "--all-brands")
		}
		if _, messages := run(t, cli.ExitFailed, "backup", "now", "--timeout", "2s", "--cluster", c.file); !strings.Contains(messages, "backup restore") {
			t.Errorf("backup now does not name the way out: %s", messages)
		}
		if out, _ := run(t, cli.ExitVerdict, "doctor", "--cluster", c.file); !strings.Contains(out, "backup restore") {
			t.Errorf("doctor does not name the way out:\n%s", out)
		}
		c.stop()
		mount := l.unmount(t)
		c = startCluster(t, dir)
		c.wantFenced()
		c.stop()
		mount()
		l.wantUnchanged(t, "prod", before)

		// v0.4.0 would have uploaded the founding keys with a newer trust record.
		foreign.TrustSeq = l.reader(t, "prod").Keys.TrustSeq + 1
		must(l.writer(t).PutKeys(t.Context(), foreign, time.Now().UnixMilli()))(t)
		run(t, 0, l.command("verify")...)
		c = startCluster(t, l.restore(t, "prod-2", "--as", "takeover").dir)
		c.wantExcluded(anna, l.wallets[anna])
		if !c.deposit(l.wallets[anna], "card-1", 5000).GetRepeat() {
			t.Error("the deposit was booked again")
		}
	})
}

// The target receives the real cluster's uploads while copies of its voters run.
func TestBehind_ACopyNoticesThatTheBackupGrows(t *testing.T) {
	tier.CI(t)
	withBackedUpCluster(t, func(t *testing.T, l lost, dir string, c *cluster) {
		w := l.writer(t)
		heads := must(w.HeadsOf(t.Context(), "ap"))(t)
		upload := func() {
			head := heads[1]
			head.Serial, head.Index, head.Seq = head.Serial+1000, head.Index+1000, head.Seq+1000
			heads[1] = head
			check(t, w.PutHeads(t.Context(), heads))
		}
		c.stop()
		upload()
		c = startCluster(t, dir)
		c.wantFenced()
		patience.Until(t, "the growth", func() bool {
			upload()
			return strings.Contains(c.run("backup", "status"), "still growing")
		})
		if out, _ := run(t, cli.ExitVerdict, "doctor", "--cluster", c.file); strings.Contains(out, "backup restore") || !strings.Contains(out, "still growing") {
			t.Errorf("doctor reports:\n%s", out)
		}
	})
}

// The rolled-back cluster plays while its target is away, until every group is longer than its backup.
func TestBehind_OvertakenOnAnotherHistory(t *testing.T) {
	tier.CI(t)
	withBackedUpCluster(t, func(t *testing.T, l lost, dir string, c *cluster) {
		c.stop()
		earlier := copyDisks(t, dir)
		c = startCluster(t, dir)
		c.deposit(l.wallets[anna], "card-2", 100)
		l.await(t, "prod")
		c.stop()
		before := l.backupFiles(t, "prod")
		earlier.mount(t, dir)
		mount := l.unmount(t)
		c = startCluster(t, dir)
		for _, region := range regions {
			c.run("cluster", "issue-token", region, "--role", "auditor", "--all-brands")
			wallet := c.open("player-in-"+region, region)
			for i := range 2 * segmentRecords {
				c.deposit(wallet, fmt.Sprint("other-", i), 1)
			}
		}
		c.stop()
		overtaken := copyDisks(t, dir)

		c = startCluster(t, dir)
		c.deposit(l.wallets[anna], "card-3", 1)
		mount()
		c.awaitBackupStatus("behind its own backup", true)
		c.stop()

		overtaken.mount(t, dir)
		c = startCluster(t, dir)
		c.wantRefused(func(ctx context.Context) error {
			_, err := c.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: l.wallets[anna], TransactionId: "card-2", AmountMinor: 100, Currency: "EUR"})
			return err
		})
		c.wantFenced()
		c.stop()
		l.wantUnchanged(t, "prod", before)

		// The guide's steps for discarding the backup's history.
		check(t, os.RemoveAll(filepath.Join(l.target, "prod")))
		for _, data := range dataDirs(t, dir) {
			check(t, os.Remove(filepath.Join(data, "behind.json")))
		}
		c = startCluster(t, dir)
		c.deposit(l.wallets[anna], "card-2", 100)
		c.run("backup", "now")
	})
}

// The voter that uploads and leads Boris's shard returns lagging, then rolled back, and then empty.
func TestBehind_OneVoterStopsNothing(t *testing.T) {
	tier.CI(t)
	withBackedUpCluster(t, func(t *testing.T, l lost, dir string, c *cluster) {
		cfg, earlier := must(restore.NodeConfig(provision.Folder(dir), "ap"))(t), t.TempDir()
		wallet, deposits := c.open(boris, "ap"), 0
		play := func() {
			for range 20 {
				deposits++
				c.deposit(wallet, fmt.Sprint("deposit-", deposits), 1)
				wait.For(t.Context(), 200*time.Millisecond)
			}
			l.await(t, "prod")
		}
		for _, change := range []func(){
			func() { check(t, os.CopyFS(earlier, os.DirFS(cfg.Data))) },
			func() { check(t, os.RemoveAll(cfg.Data)); check(t, os.Rename(earlier, cfg.Data)) },
			func() { check(t, os.RemoveAll(cfg.Data)) },
		} {
			check(t, c.voters["ap"].Close())
			change()
			play()
			c.start(cfg)
			play()
			if fenced := must(filepath.Glob(filepath.Join(dir, "nodes", "*", "data", "behind.json")))(t); len(fenced) > 0 {
				t.Fatalf("voters took the cluster to be behind: %q", fenced)
			}
		}
	})
}

// The voters start with disks from before a shard was added, and then with the right ones. The
// fourth keeps its proof that the cluster was behind.
func TestBehind_AddedShardAndTheRightDisksReturn(t *testing.T) {
	tier.CI(t)
	withBackedUpCluster(t, func(t *testing.T, l lost, dir string, c *cluster) {
		c.admit("eu-2", "--role", "voter", "--empty")
		if heads := must(l.reader(t, "prod").HeadsOf(t.Context(), "eu-2"))(t); heads == nil || len(heads) > 0 {
			t.Errorf("a rebalance needs the empty heads of an admitted voter, which has %#v", heads)
		}
		c.stop()
		earlier := copyDisks(t, dir)
		c = startCluster(t, dir)
		c.run("cluster", "rebalance", "--add-shards", "us=1", "--yes", "--pause", "10ms")
		c.run("backup", "now")
		c.stop()
		c = startCluster(t, dir)
		c.deposit(l.wallets[anna], "card-2", 100)
		l.await(t, "prod")
		c.stop()
		right, before := copyDisks(t, dir), l.backupFiles(t, "prod")
		if ends := must(l.writer(t).Ends(t.Context()))(t); len(ends) != 5 {
			t.Fatalf("the backup must have the registry and four shards: %+v", ends)
		}

		fourth := filepath.Join(dir, "nodes", "eu-2", "data")
		earlier.mount(t, dir)
		c = startCluster(t, dir)
		c.wantFenced()
		patience.Until(t, "the fourth voter's proof about the registry", func() bool {
			proof, _ := os.ReadFile(filepath.Join(fourth, "behind.json"))
			return bytes.Contains(proof, []byte(`"group":0`))
		})
		c.stop()
		l.wantUnchanged(t, "prod", before)

		check(t, os.Rename(filepath.Join(fourth, "behind.json"), filepath.Join(right[fourth], "behind.json")))
		right.mount(t, dir)
		c = startCluster(t, dir)
		c.deposit(l.wallets[anna], "card-3", 100)
		patience.Until(t, "the end of the fourth voter's fence", func() bool {
			return !bytes.Contains(must(os.ReadFile(filepath.Join(fourth, "behind.json")))(t), []byte(`"group"`))
		})
		c.run("backup", "now")
	})
}
