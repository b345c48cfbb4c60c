//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
)

// transient names the files of a dev cluster that the next start does not need.
var transient = []string{"dev.lock", "cluster.json", "node.log", "node.pid", "compiled", "dev-backup", "dev-analytics"}

// newStoredData returns where to write the latest release's data, or skips the test.
func newStoredData(t *testing.T) storedData {
	t.Helper()
	target := os.Getenv("EDGEREEL_WRITE_FOLDER")
	if target == "" {
		t.Skip("writes to the directory that EDGEREEL_WRITE_FOLDER names")
	}
	t.Setenv("EDGEREEL_CI", "1") // PostgreSQL would otherwise skip the test when it is nearly done
	return storedData(filepath.Join(target, fmt.Sprint("ledger-", released.Latest().LedgerVersion)))
}

// TestWriteFolder has the latest release write a data directory, archives, a backup and
// report databases for later builds to open; see testdata/folders/README.md.
func TestWriteFolder(t *testing.T) {
	stored, dir := newStoredData(t), t.TempDir()
	startClusterOf(t, released.Latest().Program(t), dir, nil, "--shards", "3").stop() // the flag leaves slots for added shards
	if err := os.Mkdir(filepath.Join(dir, sandboxDir), 0o700); err != nil {           // dev then runs its sandbox wallet
		t.Fatal(err)
	}
	c := startClusterOf(t, released.Latest().Program(t), dir, nil)
	a := &asker{c: c, players: map[string]*client.Player{}}
	var k kept
	ask := func(kind, player, wallet string, m proto.Message) json.RawMessage {
		t.Helper()
		k.Keys = append(k.Keys, keptKey{Kind: kind, Player: player, Wallet: wallet, Asked: encoded(t, m)})
		key := &k.Keys[len(k.Keys)-1]
		key.Answer = a.ask(key)
		return key.Answer
	}

	// A canary for half of the wallets, so that rounds stay open on two builds.
	name := releasedGame + "@" + newVersion
	c.push()
	c.studio("approve", name, "--person", "ben", "--reason", "read the report")
	c.studio("canary", name, "--share", "50%", "--wait", "--person", "ben", "--reason", "look")
	c.play(120, 3, "--keep-sessions").finish(0)

	// Sessions from here on are sealed with a rotated key.
	h := &hosts{cluster: c}
	h.ok(c.run("cluster", "rotate", "seeds"))
	var issued struct{ Token string }
	c.ask(&issued, "cluster", "issue-token", "former", "--role", "admin,auditor", "--for", "87600h")
	h.ok(c.run("cluster", "revoke", "holder", "former"))
	k.RevokedToken = issued.Token

	// One node writes snapshots, the others keep their whole log.
	snapshots := func() []string {
		found, _ := filepath.Glob(filepath.Join(dir, "nodes", "us-east-1", "data", "snapshots", "*", "*"))
		return found
	}
	config := filepath.Join(dir, "nodes", "us-east-1", "node.yaml")
	write(t, config, append(readFile(t, config), "raft:\n    snapshot_entries: 40\n    snapshot_check_ms: 200\n    trailing_entries: 20\n"...))
	kill(t, c.pidOf("us-east-1"))
	c.startNode("us-east-1")

	s := useFeatures(h)
	k.AddedShards = 1

	operator := c.client.Operator(c.file.OperatorToken)
	var wallets []string
	for _, p := range c.file.Players {
		wallets = append(wallets, p.Wallet)
	}
	for i := range 9 {
		player, home := "player-"+string(rune('a'+i)), c.file.Nodes[i%len(c.file.Nodes)].Region
		opened, err := operator.OpenWallet(t.Context(), &edgereelv1.OpenWalletRequest{Player: player, Currency: "EUR", HomeRegion: home})
		if err != nil {
			t.Fatal(err)
		}
		wallet := opened.GetWallet().GetWallet()
		wallets = append(wallets, wallet)
		cash := func(kind, id string, amount int64) {
			t.Helper()
			m := proto.Message(&edgereelv1.DepositRequest{Wallet: wallet, TransactionId: id + player, AmountMinor: amount, Currency: "EUR"})
			if kind == "withdraw" {
				m = &edgereelv1.WithdrawRequest{Wallet: wallet, TransactionId: id + player, AmountMinor: amount, Currency: "EUR"}
			}
			ask(kind, "", wallet, m)
		}
		reverse := func(id, original string) {
			t.Helper()
			ask("reverse", "", wallet, &edgereelv1.ReverseRequest{Wallet: wallet, TransactionId: id + player, OriginalTransactionId: original + player})
		}
		cash("deposit", "in-", 60_000)
		cash("withdraw", "out-", 1_000)
		cash("withdraw", "failed-", 2_000)
		reverse("back-", "failed-")
		reverse("never-", "unseen-")

		// A session that is closed, and one that goes on: half of them in a round.
		for n := range 2 {
			session, err := a.player(player, wallet).OpenSession(t.Context(), releasedGame, "key-"+string(rune('1'+n)), "luck")
			if err != nil {
				t.Fatal(err)
			}
			id := session.GetSession().GetSession()
			bet, step := &edgereelv1.PlayRequest{Mode: "base", StakeMinor: 100}, uint64(1)
			for round := 0; ; step++ {
				if n == 1 && round == 3 && i%2 == 0 {
					bet = &edgereelv1.PlayRequest{Mode: "buy", StakeMinor: 10}
				}
				bet.Wallet, bet.Session, bet.Step = wallet, id, step
				var played edgereelv1.PlayResponse
				decoded(t, ask("play", player, wallet, bet), &played)
				if bet = (&edgereelv1.PlayRequest{Action: 1}); !played.GetRoundOpen() {
					bet, round = &edgereelv1.PlayRequest{Mode: "base", StakeMinor: 100}, round+1
				}
				if round >= 3 && (n == 0 || i%2 == 1) || played.GetRoundOpen() && n == 1 && round >= 3 {
					break
				}
			}
			if n == 0 {
				ask("close", player, wallet, &edgereelv1.CloseSessionRequest{Wallet: wallet, Session: id})
			}
		}
		if i == 7 {
			reverse("chargeback-", "in-")
		}
	}
	poll.Until(t, "no snapshot", time.Minute, func() bool { return len(snapshots()) > 0 })
	k.OwedWin = encoded(t, leaveWinInOutbox(h, s))
	k.Lineage = writeLineage(h)
	audited := h.openPurse("paula")
	h.deposit(h.client, audited, 100)
	writeProofs(h, h.playFairRound(audited))
	k.Wallets = c.views(wallets)
	k.Keys = answered(k.Keys)
	k.Reads, k.ClusterReads, k.Events = s.record(storedReads(wallets)), s.record(clusterReads), c.events()
	sinks := writeSinks(h)
	k.Reports = s.record(storedReports())
	h.ok(c.run("backup", "now"))
	out, err := json.Marshal(k)
	if err != nil {
		t.Fatal(err)
	}
	kill(t, c.pidOf("us-east-1"))
	c.stop()
	write(t, filepath.Join(dir, "kept.json"), out)
	pack(t, stored.folder(), dir, transient...)
	pack(t, stored.part("backup"), filepath.Join(dir, "dev-backup"))
	h.must(os.CopyFS(sinks, os.DirFS(filepath.Join(dir, "dev-analytics"))))
	pack(t, stored.part("sinks"), sinks, "analytics.yaml", "analytics.log", "report-secret")
	writeArchives(h, stored)
}

// answered leaves out the steps that left the few their session still answers.
func answered(keys []keptKey) []keptKey {
	var list []keptKey
	after := map[string]int{}
	for i := len(keys) - 1; i >= 0; i-- {
		if k := keys[i]; k.Kind == "play" {
			var step edgereelv1.PlayRequest
			if protojson.Unmarshal(k.Asked, &step) != nil {
				continue
			}
			if after[step.GetSession()]++; after[step.GetSession()] > 1 {
				continue
			}
		}
		list = append(list, keys[i])
	}
	return list
}
