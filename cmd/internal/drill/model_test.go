package drill_test

import (
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// modelPlayers is enough to give each protection its own player.
const modelPlayers = 24

// modelCluster is what the model expects of one cluster. It does not use package lineage.
type modelCluster struct {
	id, dir string
	// circle is shared by production's clusters, or by a copy and its descendants.
	circle       *circle
	replaced     bool
	balanceMinor int64
	// markMS is a restorable time, at which the balance was markMinor.
	markMS, markMinor int64
}

// circle holds the protection of each player that any of its clusters has protected.
type circle struct{ protected map[string]string }

// model runs one cluster at a time against one target.
type model struct {
	lost

	t        *testing.T
	random   *rand.Rand
	clusters []*modelCluster
	current  *modelCluster
	running  *cluster
	// used counts the players with a protection.
	used int
}

var modelSteps = map[string]func(*model){
	"play": (*model).play, "move": (*model).moveShards, "return": (*model).bringBack, "damage": (*model).damageCopies, "expire": (*model).expire,
	"empty": (*model).startEmpty, "rollback": (*model).startRolledBack,
	"takeover": func(m *model) { m.restoreAs("takeover") },
	"copy":     func(m *model) { m.restoreAs("copy") },
	"overlap":  (*model).returnDuringTakeover,
}

func TestRestore_Model(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) { runModel(t, 1) })
}

func TestLong_RestoreModel(t *testing.T) {
	tier.Long(t)
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed+2), func(t *testing.T) {
			t.Parallel()
			loopback.Simulate(t, func(t *testing.T) { runModel(t, seed+2) })
		})
	}
}

// runModel takes every kind of step in a drawn order, and protects a player before each.
func runModel(t *testing.T, seed uint64) {
	t.Helper()
	m := &model{lost: newTarget(t), t: t, random: rand.New(rand.NewPCG(seed, 0))}
	first := &modelCluster{id: "c0", dir: t.TempDir(), circle: &circle{map[string]string{}}, balanceMinor: 1_000_000}
	run(t, 0, "cluster", "init", "--offline", "--plan", m.plan(t, first.id), "--out", first.dir)
	m.clusters = append(m.clusters, first)
	m.start(first)
	for i := range modelPlayers {
		m.wallets[modelPlayer(i)] = m.running.open(modelPlayer(i), regions[i%3])
	}
	m.wallets[boris] = m.running.open(boris, "eu")
	m.running.deposit(m.wallets[boris], "funds", first.balanceMinor)
	m.mark()

	steps := append(slices.Sorted(maps.Keys(modelSteps)), "return", "play", "takeover")
	m.random.Shuffle(len(steps), func(a, b int) { steps[a], steps[b] = steps[b], steps[a] })
	for _, step := range append(steps, "return", "takeover") {
		t.Logf("%s: %s", m.current.id, step)
		m.protect()
		if modelSteps[step](m); t.Failed() {
			return
		}
	}
}

func modelPlayer(i int) string { return fmt.Sprint("player-", i) }

func (m *model) pick() *modelCluster { return m.clusters[m.random.IntN(len(m.clusters))] }

func (m *model) start(c *modelCluster) { m.current, m.running = c, startCluster(m.t, c.dir) }

func (m *model) stop() {
	m.await(m.t, m.current.id)
	m.running.stop()
}

func (m *model) mark() {
	m.running.run("backup", "now")
	m.current.markMS, m.current.markMinor = time.Now().UnixMilli(), m.current.balanceMinor
	patience.Until(m.t, "the shard's clock", func() bool {
		return m.running.show(m.wallets[boris]).GetPosition().GetShardTimeMs() > m.current.markMS
	})
}

func (m *model) protect() {
	t, player, kind := m.t, modelPlayer(m.used), []string{"self-exclusion", "block", "limit"}[m.random.IntN(3)]
	if m.current.replaced {
		return
	}
	if kind == "limit" {
		must(m.running.SetLimits(t.Context(), &edgereelv1.SetLimitsRequest{Wallet: m.wallets[player], Key: "k", Currency: "EUR", DailyLossMinor: new(int64(500))}))(t)
	} else {
		must(m.running.BlockPlayer(t.Context(), &edgereelv1.BlockPlayerRequest{Player: player, Key: "k", Person: "ben", Reason: kind, SelfExclusion: kind != "block"}))(t)
	}
	m.current.circle.protected[player] = kind
	m.used++
}

func (m *model) protections(c *cluster) map[string]string {
	found := map[string]string{}
	for i := range m.used {
		if len(c.show(m.wallets[modelPlayer(i)]).GetWallet().GetLimits()) > 0 {
			found[modelPlayer(i)] = "limit"
		}
		for _, b := range must(c.ListBlocks(m.t.Context(), modelPlayer(i)))(m.t).GetBlocks() {
			if b.GetActive() && c.show(m.wallets[modelPlayer(i)]).GetBlock().GetPlay() {
				found[modelPlayer(i)] = b.GetReason()
			}
		}
	}
	return found
}

func (m *model) play() {
	t, c, wallet := m.t, m.running, m.wallets[boris]
	if m.current.replaced {
		return
	}
	token := must(c.IssuePlayerToken(t.Context(), &edgereelv1.IssuePlayerTokenRequest{Wallet: wallet, Player: boris, TtlSeconds: 3600}))(t).GetToken()
	session := must(c.client.Player(token, wallet).Sit(t.Context(), game, "seed"))(t)
	for i := 0; i < 2*segmentRecords || session.OpenRound() != nil; i++ {
		bet := client.Bet{Action: 1}
		if session.OpenRound() == nil {
			bet.Mode, bet.StakeMinor = "base", 100
		}
		must(session.Play(t.Context(), bet))(t)
	}
	m.current.balanceMinor = c.show(wallet).GetWallet().GetBalanceMinor()
}

// moveShards adds a fourth voter, which takes shards from the first.
func (m *model) moveShards() {
	address := fmt.Sprint("127.0.0.1:", must(provision.FreePorts(2))(m.t))
	token := m.running.run("cluster", "invite", "eu-2", "--role", "voter", "--region", "eu", "--address", address, "--empty")
	run(m.t, 0, "node", "join", strings.TrimSpace(token), "--out", filepath.Join(m.current.dir, "nodes", "eu-2"))
	m.running.stop()
	m.start(m.current)
	patience.Until(m.t, "the admission", func() bool {
		return len(runJSON[struct{ Invitations []any }](m.t, 0, "cluster", "trust", "--cluster", m.running.file).Invitations) == 0
	})
	m.running.run("cluster", "rebalance", "--drain", "eu", "--yes", "--pause", "10ms")
}

// bringBack boots the hosts of any cluster, which pay out only if nothing has replaced them.
func (m *model) bringBack() {
	m.stop()
	m.start(m.pick())
	m.wantBalance()
	payout := &edgereelv1.WithdrawRequest{Wallet: m.wallets[boris], TransactionId: fmt.Sprint(m.random.Uint64()), AmountMinor: 1, Currency: "EUR"}
	if !m.current.replaced {
		must(m.running.Withdraw(m.t.Context(), payout))(m.t)
		m.current.balanceMinor--
		return
	}
	patience.Until(m.t, "the refusal", func() bool {
		ctx, cancel := context.WithTimeout(m.t.Context(), 2*time.Second)
		defer cancel()
		_, err := m.running.Withdraw(ctx, payout)
		return err == nil || client.CodeOf(err) == "cluster_replaced"
	})
	m.wantBalance()
}

// startEmpty boots the founding cluster without its data. Restored voters would only wait for theirs.
func (m *model) startEmpty() {
	m.stop()
	m.startBehind(m.clusters[0], nil)
}

// startRolledBack boots the current cluster from disks that lack its last run.
func (m *model) startRolledBack() {
	m.stop()
	earlier := copyDisks(m.t, m.current.dir)
	m.start(m.current)
	m.protect()
	m.wantBalance()
	m.stop()
	m.startBehind(m.current, earlier)
}

// startBehind runs a cluster on the wrong disks, and then continues with the right ones.
func (m *model) startBehind(c *modelCluster, wrong disks) {
	right, before := copyDisks(m.t, c.dir), m.backupFiles(m.t, c.id)
	wrong.mount(m.t, c.dir)
	behind := startCluster(m.t, c.dir)
	behind.wantFenced()
	behind.stop()
	m.wantUnchanged(m.t, c.id, before)
	right.mount(m.t, c.dir)
	m.start(m.current)
	m.wantBalance()
}

func (m *model) wantBalance() {
	if got := m.running.show(m.wallets[boris]).GetWallet().GetBalanceMinor(); got != m.current.balanceMinor {
		m.t.Errorf("%s has a balance of %d, want %d", m.current.id, got, m.current.balanceMinor)
	}
}

func (m *model) restoreAs(role string) {
	m.stop()
	from := m.pick()
	next := &modelCluster{id: fmt.Sprint("c", len(m.clusters)), circle: from.circle, balanceMinor: from.balanceMinor}
	flags := []string{"--cluster-id", from.id, "--as", role}
	if m.random.IntN(3) == 0 {
		flags, next.balanceMinor = append(flags, "--time", restore.TimeText(from.markMS)), from.markMinor
	}
	if role == "copy" {
		next.circle = &circle{maps.Clone(from.circle.protected)}
	}
	for _, c := range m.clusters {
		c.replaced = c.replaced || role == "takeover" && c.circle == next.circle
	}
	m.t.Log(next.id, flags)
	run(m.t, 0, m.command("verify", "--cluster-id", from.id)...)
	next.dir, m.clusters = m.restore(m.t, next.id, flags...).dir, append(m.clusters, next)
	m.start(next)
	if got := m.protections(m.running); !maps.Equal(got, next.circle.protected) {
		m.t.Errorf("%s protects %v, want %v", next.id, got, next.circle.protected)
	}
	m.wantBalance()
	m.mark()
}

// deleteOne deletes a file whose name contains all parts. Names vary between runs, so it
// always draws one number.
func (m *model) deleteOne(l lost, parts ...string) (name string) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(l.files(m.t))), func(name string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(name, part) })
	})
	if share := m.random.Float64(); len(names) > 0 {
		name = names[int(share*float64(len(names)))]
		m.t.Log("deleting", name)
		check(m.t, os.Remove(filepath.Join(l.target, name)))
	}
	return name
}

// expire deletes objects as a lifecycle rule would. The voters must replace them.
func (m *model) expire() {
	m.stop()
	for _, kind := range []string{"/blobs/", "/segments/", "/keys/"} {
		m.deleteOne(m.lost, m.current.id+"/"+m.reader(m.t, m.current.id).ID+"/", kind)
	}
	m.start(m.current)
	m.mark()
	run(m.t, 0, m.command("verify", "--cluster-id", m.current.id)...)
}

// damageCopies deletes objects from copies of the target. Whatever verifies must restore, with as
// many blocks as the undamaged backup unless the restore names a cluster that it could not read.
func (m *model) damageCopies() {
	m.stop()
	t, from := m.t, m.pick()
	blocks := func(l lost) (added int, complete bool) {
		r := l.restore(t, "trial", "--cluster-id", from.id, "--as", "copy")
		for _, s := range r.Restored.Shards {
			added += s.AddedBlocks
		}
		return added, len(r.Backup.Unread) == 0
	}
	want, _ := blocks(m.copy(t))
	for _, kind := range []string{"/blobs/", "/segments/", "/keys/", "/snapshots/", "/entries/", "/batches/", "/head", "_lineage/", "/"} {
		damaged := m.copy(t)
		// Without its record, a test copy's descendant counts as production, and its blocks go there.
		splitsCopy := strings.HasPrefix(m.deleteOne(damaged, kind), "_lineage/") && from.circle != m.clusters[0].circle
		if cli.Main(loopback.Context(t), damaged.command("verify", "--cluster-id", from.id), strings.NewReader(""), io.Discard, io.Discard) != 0 {
			t.Log("verify fails")
		} else if got, complete := blocks(damaged); complete && got < want && !splitsCopy {
			t.Errorf("the restore adds %d blocks instead of %d", got, want)
		}
	}
	m.start(m.current)
}
