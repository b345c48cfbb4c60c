package drill_test

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The added shards have never seen the pinned release live.
func TestPin_HoldsInAddedShardsAndAfterARestore(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		l, dir, restored, catalogue := newTarget(t), t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "catalogue.yaml")
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "prod"), "--out", dir)
		for _, name := range regions {
			path := filepath.Join(dir, "nodes", name, "node.yaml")
			check(t, os.WriteFile(path, append(must(os.ReadFile(path))(t), `limits: {rtp_margin: "0.1"}`...), 0o600))
		}
		c := startCluster(t, dir)
		certified := c.modulePlayedIn(1)
		check(t, os.WriteFile(catalogue, fmt.Appendf(nil, "games: [{game: %s, version: 1.0.0}]", game), 0o600))
		c.run("operator", "catalogue", "set", "acme", catalogue, "--reason", "certified")
		successor := c.releaseSuccessor()
		wantPinned := func(shards ...uint32) {
			t.Helper()
			c.run("cluster", "rebalance", "--add-shards", "eu=1", "--yes", "--pause", "0s")
			for _, shard := range shards {
				if got := c.modulePlayedIn(shard); got != certified {
					t.Errorf("shard %d plays module %s, want %s", shard, got, certified)
				}
			}
		}
		wantPinned(1, 4)
		c.run("backup", "now")
		c.stop()

		run(t, 0, l.command("restore", "--plan", l.plan(t, "prod-2"), "--out", restored, "--as", "takeover", "--yes")...)
		c = startCluster(t, restored)
		wantPinned(1, 4, 5)
		check(t, os.WriteFile(catalogue, fmt.Appendf(nil, "games: [{game: %s}]", game), 0o600))
		c.run("operator", "catalogue", "set", "acme", catalogue, "--allow-removal", "games/"+game+"/version", "--reason", "no pin")
		patience.Until(t, "the brand follows the live release", func() bool { return c.modulePlayedIn(5) == successor })
		c.run("ledger", "verify")
	})
}

// releaseSuccessor makes version 1.1.0 live and returns its digest.
func (c *cluster) releaseSuccessor() string {
	const files = "../../edgereel/e2e/testdata/release/comet-spins-1.1.0"
	key := filepath.Join(c.t.TempDir(), "studio.key")
	run(c.t, 0, "studio", "keys", "new", "--out", key)
	c.run("studio", "keys", "add", "--studio", "edgereel", "--public", key+".pub", "--person", "root", "--reason", "new key")
	c.run("studio", "push", files+".wasm", "--par", files+".json", "--studio", "edgereel", "--key", key, "--rounds", "3e4", "--person", "ann")
	c.run("studio", "approve", game+"@1.1.0", "--person", "ben", "--reason", "tested")
	c.run("studio", "promote", game+"@1.1.0", "--person", "ben", "--reason", "tested", "--wait")
	return fmt.Sprintf("%x", sha256.Sum256(must(os.ReadFile(files+".wasm"))(c.t)))
}

// modulePlayedIn starts a new player's round in a shard of the region eu.
func (c *cluster) modulePlayedIn(shard uint32) string {
	t := c.t
	for range 1000 {
		player := rand.Text()
		wallet := c.open(player, "eu")
		if c.deposit(wallet, player, 1000).GetPosition().GetShard() != shard {
			continue
		}
		token := must(c.IssuePlayerToken(t.Context(), &edgereelv1.IssuePlayerTokenRequest{Wallet: wallet, Player: player, TtlSeconds: 3600}))(t).GetToken()
		session := must(c.client.Player(token, wallet).Sit(t.Context(), game, "seed"))(t)
		return must(session.Play(t.Context(), client.Bet{Mode: "base", StakeMinor: 100}))(t).GetModuleDigest()
	}
	t.Fatalf("shard %d takes no new wallets", shard)
	return ""
}
