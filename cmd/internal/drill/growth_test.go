package drill_test

import (
	"fmt"
	"math/bits"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestRestore_GrownCluster(t *testing.T) {
	tier.CI(t)
	l, steps, copies := newTarget(t), tier.Size(4, 40)*segmentRecords, [2]string{t.TempDir(), t.TempDir()}
	lostAt := simulatePast(t, func(t *testing.T) { growCluster(t, l, steps, copies) })
	t.Run("BytesUntilServing", func(t *testing.T) { // in real time, because it needs an S3 server
		server := servers.Start(t)
		var buckets []bucket
		for i, dir := range copies {
			copied := l
			copied.target = dir
			buckets = append(buckets, upload(t, copied, server, fmt.Sprint(i)))
		}
		young, youngSegments := readUntilServing(t, buckets[0])
		old, oldSegments := readUntilServing(t, buckets[1])
		run(t, 0, buckets[1].restoreInto(t, t.TempDir())...)
		t.Logf("after %d steps: %+v; after ten times as many: %+v; without --segments: %+v", steps, young, old, buckets[1].Take())
		if youngSegments == 0 || max(youngSegments, oldSegments) > 4 || old.ReadBytes > young.ReadBytes*3/2 {
			t.Errorf("the restores read %d and %d segments, and %d and %d bytes", youngSegments, oldSegments, young.ReadBytes, old.ReadBytes)
		}
	})
	t.Run("SixVoters", func(t *testing.T) {
		loopback.SimulateFrom(t, lostAt, func(t *testing.T) { testSixVoters(t, l) })
	})
}

// growCluster adds a shard and plays in it. It copies the target after the given number of
// steps, and again after ten times as many.
func growCluster(t *testing.T, l lost, steps int, copies [2]string) {
	t.Helper()
	dir := t.TempDir()
	run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "prod"), "--out", dir)
	c := startCluster(t, dir)
	c.deposit(c.open(anna, "eu"), "first", 100)
	c.run("cluster", "rebalance", "--add-shards", "eu=1", "--yes", "--pause", "0s")
	player := ""
	for i := 0; l.wallets[boris] == ""; i++ { // until a wallet is in the added shard
		player = fmt.Sprint("player-", i)
		if wallet := c.open(player, "eu"); c.deposit(wallet, "old", 1_000_000).GetPosition().GetShard() == 4 {
			l.wallets[boris] = wallet
		}
	}
	token := must(c.IssuePlayerToken(t.Context(), &edgereelv1.IssuePlayerTokenRequest{Wallet: l.wallets[boris], Player: player, TtlSeconds: 3600}))(t).GetToken()
	session := must(c.client.Player(token, l.wallets[boris]).Sit(t.Context(), game, "seed"))(t)
	var step *edgereelv1.PlayResponse
	for i, more := range []int{steps, 9 * steps} {
		for range more {
			bet := client.Bet{Mode: "base", StakeMinor: 100}
			if step.GetRoundOpen() {
				bet = client.Bet{Action: uint32(bits.TrailingZeros32(step.GetNextActions()))}
			}
			step = must(session.Play(t.Context(), bet))(t)
		}
		c.run("backup", "now")
		synctest.Wait() // nothing writes to the target during the copy
		check(t, os.CopyFS(copies[i], os.DirFS(l.target)))
	}
	c.stop()
}

// readUntilServing restores a cluster, which must then serve without the target.
func readUntilServing(t *testing.T, b bucket) (_ servers.Counts, segments int64) {
	t.Helper()
	var downloads atomic.Int64
	b.Inject(func(r *http.Request) servers.Fault {
		if isObject(r, "/segments/") {
			downloads.Add(1)
		}
		return servers.Fault{}
	})
	dir := t.TempDir()
	run(t, 0, b.restoreInto(t, dir, "--segments", "1")...)
	counts := b.Take()
	b.fail(servers.Unavailable, func(*http.Request) bool { return true })
	c := startCluster(t, dir)
	c.deposit(b.original.wallets[boris], "new", 1)
	c.run("play", "--game", game, "--rounds", "1", "--players", "1")
	c.stop()
	b.Inject(nil)
	b.Take()
	return counts, downloads.Load()
}

func testSixVoters(t *testing.T, l lost) {
	plan, dir, port := l.plan(t, "prod-2"), t.TempDir(), must(provision.FreePorts(6))(t)
	text := must(os.ReadFile(plan))(t)
	for i, region := range regions {
		text = fmt.Appendf(text, "  - {node: %s-2, region: %[1]s, address: \"127.0.0.1:%d\"}\n", region, port+2*i)
	}
	check(t, os.WriteFile(plan, text, 0o600))
	run(t, 0, l.command("restore", "--plan", plan, "--out", dir, "--segments", "1", "--as", "takeover", "--yes")...)
	for _, node := range must(filepath.Glob(filepath.Join(dir, "nodes", "*")))(t) {
		if journals := must(os.ReadDir(filepath.Join(node, "data", "journal")))(t); len(journals) != 2 {
			t.Errorf("%s has the journals %v, want two of the four", node, journals)
		}
	}
	c := startCluster(t, dir)
	c.wantHistory(l.wallets[boris], "old", 1_000_000)
	c.run("play", "--game", game, "--rounds", "6", "--players", "3")
	if out := c.run("cluster", "rebalance", "--drain", "eu", "--yes", "--pause", "0s"); !strings.Contains(out, "eu-2") {
		t.Errorf("the restored placement cannot be changed:\n%s", out)
	}
	c.run("backup", "now")
	c.stop()
	check(t, os.RemoveAll(filepath.Join(l.target, "prod")))
	run(t, 0, l.command("drill", "--segments", "0")...)
}
