package drill_test

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The players of the lost cluster. The names are too long to occur in ciphertext by chance.
const (
	anna  = "player-anna"  // gets the wrong deposit, and excludes herself afterwards
	boris = "player-boris" // has an open round
	carla = "player-carla" // is blocked and unblocked twice after the wrong deposit
	dario = "player-dario" // registers after it, and excludes himself
	elena = "player-elena" // excluded herself several segments ago
)

// latePlayers is enough for every combination of a claim's and a wallet's shard.
const latePlayers = 60

// lost is the backup of a cluster that no longer exists.
type lost struct {
	target, identity, recipient string

	wallets   map[string]string
	tokens    []string
	openRound string
	// wrong is the deposit that a restore should undo, and early is shard 1's head before it.
	wrong   *edgereelv1.CashResponse
	wrongMS int64
	early   backup.Head
}

// TestBackup backs up one cluster. Each subtest gets its own copy of the target.
func TestBackup(t *testing.T) {
	tier.CI(t)
	original := newTarget(t)
	lostAt := simulatePast(t, func(t *testing.T) { original = loseCluster(t, original) })
	t.Run("Bucket", func(t *testing.T) { // in real time, because it needs an S3 server
		testBucket(t, original.copy(t))
	})
	for name, test := range map[string]func(*testing.T, lost){
		"DamagedBatches": testDamagedBatches,
		"NoPlainText":    testNoPlainText, "Drill": testDrill, "Defects": testDefects, "AllowMissing": testAllowMissing,
		"Refusals": testRefusals, "PointInTime": testPointInTime, "ShardEndsEarlier": testShardEndsEarlier, "NewRecipient": testNewRecipient,
		"HistoryLater": testHistoryLater, "DrillSamplesHistory": testDrillSamplesHistory, "UnevenEnds": testUnevenEnds, "RestatedReports": testRestatedReports,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			loopback.SimulateFrom(t, lostAt, func(t *testing.T) { test(t, original.copy(t)) })
		})
	}
}

func newTarget(t *testing.T) lost {
	t.Helper()
	l := lost{target: t.TempDir(), identity: filepath.Join(t.TempDir(), "key.txt"), wallets: map[string]string{}}
	l.recipient = must(backup.NewIdentity(l.identity))(t)
	return l
}

func loseCluster(t *testing.T, l lost) lost {
	t.Helper()
	dir := t.TempDir()
	run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "prod"), "--out", dir)
	c := startCluster(t, dir)
	l.wallets[anna] = c.open(anna, "eu")
	for _, kind := range []string{"seeds", "directory", "tokens"} {
		c.run("cluster", "rotate", kind)
	}
	l.wallets[boris], l.wallets[carla] = c.open(boris, "us"), c.open(carla, "ap")
	for i := range 3 * segmentRecords {
		c.deposit(l.wallets[anna], fmt.Sprint("bank-transfer-", i), 10)
	}
	l.wallets[elena] = c.open(elena, "eu")
	c.block(elena)
	c.deposit(l.wallets[boris], "bank-transfer", 1_000_000)
	playerToken := must(c.IssuePlayerToken(t.Context(), &edgereelv1.IssuePlayerTokenRequest{Wallet: l.wallets[boris], Player: boris, TtlSeconds: 3600}))(t).GetToken()
	session := must(c.client.Player(playerToken, l.wallets[boris]).Sit(t.Context(), game, "seed"))(t)
	for session.OpenRound() == nil {
		l.openRound = must(session.Play(t.Context(), client.Bet{Mode: "base", StakeMinor: 100}))(t).GetRound()
	}
	l.tokens = []string{playerToken, c.token}
	patience.Until(t, "a head at the end of an object", func() bool {
		c.run("backup", "now")
		l.early = must(l.reader(t, "prod").Head(t.Context(), 1))(t)
		return l.early.Batched.First == 0
	})

	l.wrong = c.deposit(l.wallets[anna], "=wrong", 5000)
	l.wrongMS = must(c.GetStatement(t.Context(), &edgereelv1.GetStatementRequest{Wallet: l.wallets[anna], NewestFirst: true, Limit: 1}))(t).GetLines()[0].GetTimeMs()
	c.run("wallet", "withdraw", l.wallets[anna], "--amount", "30", "--transaction", "payout", "--reason", "payout")
	must(c.Reverse(t.Context(), &edgereelv1.ReverseRequest{Wallet: l.wallets[anna], TransactionId: "chargeback", OriginalTransactionId: "bank-transfer-0", Reason: "chargeback"}))(t)
	for i := range latePlayers {
		name := fmt.Sprint("late-player-", i)
		l.wallets[name] = c.open(name, regions[i%3])
	}
	l.wallets[dario] = c.open(dario, "us")
	c.block(anna)
	c.block(dario)
	for range 2 {
		c.block(carla)
		c.unblock(carla)
	}
	must(c.SetGame(t.Context(), &edgereelv1.SetGameRequest{Game: game, Reason: "under review"}))(t)
	c.run("backup", "now")
	for i := range 2 { // two objects of entries after the newest snapshot
		c.deposit(l.wallets["late-player-0"], fmt.Sprint("last-", i), 7)
		l.await(t, "prod")
	}
	c.stop()
	check(t, os.RemoveAll(dir))
	return l
}

func (l lost) copy(t *testing.T) lost {
	t.Helper()
	original := os.DirFS(l.target)
	l.target = t.TempDir()
	check(t, os.CopyFS(l.target, original))
	return l
}

func (l lost) plan(t *testing.T, id string) string {
	t.Helper()
	return writePlan(t, id, fmt.Sprintf("backup: {target: {url: %q}, recipients: [%s]}\n", l.target, l.recipient))
}

func (l lost) command(name string, flags ...string) []string {
	return append([]string{"backup", name, "--target", l.target, "--identity", l.identity}, flags...)
}

func (l lost) reader(t *testing.T, cluster string) *backup.Reader {
	t.Helper()
	identities := must(backup.ReadIdentities(l.identity))(t)
	return must(backup.Open(t.Context(), backup.ReaderConfig{Store: objectstore.Dir{Root: l.target}, Cluster: cluster, Identities: identities}))(t)
}

// writer can sign, like a voter with a bug.
func (l lost) writer(t *testing.T) *backup.Writer {
	t.Helper()
	r := l.reader(t, "prod")
	return must(backup.NewWriter(backup.WriterConfig{Store: r.Store, Cluster: "prod", Node: "eu", Recipients: []string{l.recipient}, SigningKey: r.Keys.SigningKey}))(t)
}

// await returns once everything that has been acknowledged is in the backup.
func (l lost) await(t *testing.T, cluster string) {
	t.Helper()
	nowMS := time.Now().UnixMilli()
	patience.Until(t, "the backup", func() bool { return l.reader(t, cluster).RestorePointMS > nowMS })
}

func (l lost) manifests(t *testing.T, kind backup.Kind) (all []backup.Manifest) {
	t.Helper()
	for m, err := range l.reader(t, "prod").Manifests(t.Context(), kind, 1) {
		all = append(all, must(m, err)(t))
	}
	return all
}

func (l lost) files(t *testing.T) map[string][]byte {
	t.Helper()
	all, root := map[string][]byte{}, os.DirFS(l.target)
	check(t, fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			all[name], err = fs.ReadFile(root, name)
		}
		return err
	}))
	return all
}

func testNoPlainText(t *testing.T, l lost) {
	keys := l.reader(t, "prod").Keys
	secrets := [][]byte{keys.SigningKey.Seed(), []byte("bank-transfer"), []byte("self-exclusion"), []byte("AGE-SECRET-KEY"), []byte("PRIVATE KEY")}
	inFiles := regexp.MustCompile(`[A-Za-z0-9+/]{43}=`).FindAll(slices.Concat(keys.Seeds, keys.Directory, keys.Tokens), -1)
	if len(inFiles) < 4 || len(keys.Rotated) != 3 {
		t.Fatalf("the bundle has %d initial and %d rotated keys", len(inFiles), len(keys.Rotated))
	}
	for _, key := range inFiles {
		secrets = append(secrets, must(base64.StdEncoding.DecodeString(string(key)))(t))
	}
	for _, key := range keys.Rotated {
		secrets = append(secrets, key)
	}
	for player, id := range l.wallets {
		secrets = append(secrets, []byte(player), must(hex.DecodeString(id))(t))
	}
	for _, token := range l.tokens {
		secrets = append(secrets, []byte(token))
	}
	var visible []byte
	for name, content := range l.files(t) {
		var envelope struct{ Payload []byte }
		if strings.HasSuffix(name, ".json") {
			check(t, json.Unmarshal(content, &envelope))
		} else if !strings.Contains(name, "/.") && !bytes.HasPrefix(content, []byte("age-encryption.org/")) {
			t.Errorf("%s is not encrypted", name)
		}
		visible = append(visible, slices.Concat([]byte(name), content, envelope.Payload)...)
	}
	if !bytes.Contains(visible, []byte(l.early.Hash)) {
		t.Fatal("the search does not see the content of manifests")
	}
	for _, secret := range secrets {
		for _, form := range []string{string(secret), hex.EncodeToString(secret), base64.RawStdEncoding.EncodeToString(secret)} {
			if bytes.Contains(visible, []byte(form)) {
				t.Errorf("the target contains %q", form)
			}
		}
	}
}
