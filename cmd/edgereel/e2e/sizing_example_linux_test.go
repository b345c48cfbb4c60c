package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/cputime"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// One of the twelve shards in the sizing guide's example has this many wallets and live ids.
const (
	exampleWallets  = 1_000_000 / 12
	examplePayments = 10 * 86400 * 124 / 12
)

// exampleShard is a cluster with a backup, whose wallets are all in the first of three shards.
type exampleShard struct {
	*tableTrial
	backupDir string
	wallets   []string
	// oldPayments were made under the ids old-0 and so on, and newPayments under new-0.
	oldPayments int
	newPayments atomic.Int64
}

// TestLong_SizingExample takes one shard of the sizing guide's example through a start, a kill, a
// replaced voter and a restore, and compares its CPU time with that of a new cluster of the latest release. It
// has a twentieth of that size unless EDGEREEL_LONG is "all" or EDGEREEL_EXAMPLE_PERCENT is set.
func TestLong_SizingExample(t *testing.T) {
	tier.Long(t)
	percent := map[bool]int{true: 100, false: 5}[os.Getenv("EDGEREEL_LONG") == "all"]
	if set, err := strconv.Atoi(os.Getenv("EDGEREEL_EXAMPLE_PERCENT")); err == nil {
		percent = set
	}
	x := startExampleShard(t, program(t), exampleWallets*percent/100)
	x.fill(examplePayments * percent / 100)
	x.measureStart("after the bulk load")
	x.logFiles()
	x.stopFounders()
	x.startWithBackup()
	x.ok(x.run("backup", "now"))
	x.compareWith(startExampleShard(t, released.Latest().Program(t), 256))
	x.compareStarts(startExampleShard(t, program(t), 1))

	x.payThrough("the leader is killed", func() {
		var status struct{ Shards []struct{ Leader string } }
		x.ask(&status, "cluster", "status")
		leader := status.Shards[0].Leader
		x.hand[leader].end(t, syscall.SIGKILL)
		x.wantOldPaymentsKnown()
		x.start(leader)
		x.awaitLog(leader, "node started")
	})
	x.payThrough("the home voter is replaced", func() {
		x.hand["eu-1"].end(t, syscall.SIGKILL)
		x.join("eu-2", "voter", "--replace", "eu-1")
		poll.Until(t, "the new voter does not lead", 30*time.Minute, func() bool {
			var status struct{ Shards []struct{ Leader string } }
			x.ask(&status, "cluster", "status")
			return status.Shards[0].Leader == "eu-2"
		})
		x.wantOldPaymentsKnown()
	})
	x.sample("new voter", strconv.Itoa(x.hand["eu-2"].pid()))
	x.ok(x.run("backup", "now"))
	x.restoreAndCheck()
}

func startExampleShard(t *testing.T, bin string, wallets int) *exampleShard {
	t.Helper()
	dir := t.TempDir()
	for _, path := range []string{devBackup(dir), filepath.Dir(devBackupKey(dir))} {
		if err := os.MkdirAll(path, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	h := startShardedHosts(t, bin, "", len(founders))
	h.connect()
	x := &exampleShard{tableTrial: &tableTrial{hosts: h, peakMiB: map[string]int{}}, backupDir: dir, wallets: make([]string, wallets)}
	x.each(wallets, 256, func(i int) error {
		res, err := x.client.Operator(x.file.OperatorToken).OpenWallet(t.Context(), &edgereelv1.OpenWalletRequest{Player: fmt.Sprint("p", i), Currency: "EUR", HomeRegion: "eu"})
		x.wallets[i] = res.GetWallet().GetWallet()
		return err
	})
	x.stopFounders()
	return x
}

func (x *exampleShard) stopFounders() {
	for _, node := range founders {
		x.end(node)
	}
}

// each runs count tasks on some goroutines, and retries those that fail.
func (x *exampleShard) each(count, goroutines int, task func(i int) error) {
	var next atomic.Int64
	var work sync.WaitGroup
	for range goroutines {
		work.Go(func() {
			for i := int(next.Add(1)) - 1; i < count && !x.t.Failed(); i = int(next.Add(1)) - 1 {
				for err, began := task(i), time.Now(); err != nil; err = task(i) {
					if <-time.After(100 * time.Millisecond); time.Since(began) > 2*time.Minute {
						x.t.Errorf("task %d: %v", i, err)
						return
					}
				}
			}
		})
	}
	if work.Wait(); x.t.Failed() {
		x.t.FailNow()
	}
}

// fill runs the voters in this process, because the API would take several times as long.
func (x *exampleShard) fill(payments int) {
	x.oldPayments = payments
	filled := x.t.Run("fill", func(t *testing.T) {
		var configs []config.Config
		for _, name := range founders {
			cfg, err := restore.NodeConfig(provision.Folder(x.dir), name)
			x.must(err)
			cfg.Raft.HeartbeatMS, cfg.Raft.ElectionMS = 2000, 2000 // the three share their CPUs with the load
			configs = append(configs, cfg)
		}
		began, voters := time.Now(), nodes.Launcher{}.Start(t, configs...)
		var mostInMemory atomic.Uint64
		x.each(payments, 1024, func(i int) error {
			id, err := wallet.ParseID(x.wallets[i%len(x.wallets)])
			if err != nil {
				return err
			}
			op := &wallet.Deposit{Cash: wallet.Cash{Operator: "acme", Wallet: id, TransactionID: fmt.Sprint("old-", i), AmountMinor: 5000, Currency: "EUR"}}
			leader := max(0, slices.IndexFunc(voters, func(n *nodes.Node) bool { return n.Group(1).Leads() }))
			_, err = voters[leader].Group(1).Submit(t.Context(), consensus.Task{
				Wallet: id, Prepare: func(_ context.Context, view func(func(*wallet.Shard))) (checked wallet.Op, _ *wallet.Result, _ error) {
					view(func(sh *wallet.Shard) {
						inMemory, _ := sh.CountKeys()
						mostInMemory.Store(max(mostInMemory.Load(), inMemory))
						checked = sh.WithNewKeys(op)
					})
					return checked, nil, nil
				},
			})
			return err
		})
		// The other shards have part of the directory, and too few entries ever to take a snapshot.
		for _, voter := range voters {
			x.must(errors.Join(voter.Group(2).Snapshot(), voter.Group(3).Snapshot()))
		}
		t.Logf("%d wallets and %d payments in %.0f s, with at most %d keys in memory", len(x.wallets), payments, time.Since(began).Seconds(), mostInMemory.Load())
	})
	if !filled {
		x.t.FailNow()
	}
}

// startWithBackup starts the founders, which have no backup until then.
func (x *exampleShard) startWithBackup() {
	recipient, err := backup.NewIdentity(devBackupKey(x.backupDir))
	x.must(err)
	for _, node := range founders {
		path := x.path(node, "node.yaml")
		write(x.t, path, fmt.Appendf(readFile(x.t, path), "backup: {target: {url: %q}, recipients: [%s]}\n", devBackup(x.backupDir), recipient))
	}
	x.startPlanned(founders)
}

func (x *exampleShard) cpuTime() (sum time.Duration) {
	for _, node := range founders {
		sum += cputime.Of(x.hand[node].pid())
	}
	return sum
}

func (x *exampleShard) pay(kind string, i int) (*edgereelv1.CashResponse, error) {
	return x.client.Operator(x.file.OperatorToken).Deposit(x.t.Context(), &edgereelv1.DepositRequest{
		Wallet: x.wallets[i%len(x.wallets)], TransactionId: fmt.Sprint(kind, "-", i), AmountMinor: 5000, Currency: "EUR",
	})
}

func (x *exampleShard) payNew(count, goroutines int) {
	first := int(x.newPayments.Add(int64(count))) - count
	x.each(count, goroutines, func(i int) error { _, err := x.pay("new", first+i); return err })
}

// wantOldPaymentsKnown retries payments from all parts of the history.
func (x *exampleShard) wantOldPaymentsKnown() {
	const samples = 50
	x.each(samples, 4, func(i int) error {
		res, err := x.pay("old", i*(x.oldPayments/samples))
		if err == nil && !res.GetRepeat() {
			x.t.Errorf("sample %d was booked again", i)
		}
		return err
	})
}

// measureStart counts a voter's CPU time until the shard has taken a payment.
func (x *exampleShard) measureStart(when string) time.Duration {
	began := time.Now()
	x.startPlanned(founders)
	x.payNew(1, 1)
	name, used := "a start "+when, x.cpuTime()/time.Duration(len(founders))
	for _, node := range founders {
		x.sample(name, strconv.Itoa(x.hand[node].pid()))
	}
	x.t.Logf("%s: a payment after %.1f s and %.2f s of CPU time, %d MiB", name, time.Since(began).Seconds(), used.Seconds(), x.peakMiB[name])
	if x.oldPayments > 0 {
		x.wantOldPaymentsKnown()
	}
	return used
}

// compareStarts separates the part of a start that each shard adds from that of an empty voter.
// At the example's rate an entry holds one round, and the starts are spread between two snapshots.
func (x *exampleShard) compareStarts(empty *exampleShard) {
	const pairs, shards, snapshotEntries = 5, 12, 16_384
	var totals []float64
	x.play(2*snapshotEntries, 1) // a log reaches back two snapshots
	for range pairs {
		x.play(snapshotEntries/pairs, 1)
		x.stopFounders()
		fixed := empty.measureStart("without wallets")
		empty.stopFounders()
		totals = append(totals, (fixed + shards*(x.measureStart("after play")-fixed)).Seconds())
	}
	x.t.Logf("CPU time of a start with %d such shards: %.1f s", shards, slices.Sorted(slices.Values(totals)))
}

func (x *exampleShard) play(rounds, players int) {
	x.ok(x.run("play", "--game", "comet-spins", "--rounds", strconv.Itoa(rounds), "--players", strconv.Itoa(players)))
}

// awaitIdle waits until the voters have packed and uploaded the bulk load, for which a real cluster
// has 124 days. It returns the cores that they still use, mostly to scrub the journal at a fixed rate.
func (x *exampleShard) awaitIdle() (cores float64) {
	const window, idleCores = 5 * time.Second, 0.3
	took := poll.Until(x.t, "the voters stay busy", 30*time.Minute, func() bool {
		before := x.cpuTime()
		<-time.After(window)
		cores = (x.cpuTime() - before).Seconds() / window.Seconds()
		return cores < idleCores
	})
	x.t.Logf("after %.0f s, the idle voters use %.3f cores", took.Seconds(), cores)
	return cores
}

func (x *exampleShard) logFiles() {
	for _, pattern := range []string{"expired/1/*.keys", "expired/1/*.index", "snapshots/*1/*.snap"} {
		paths, _ := filepath.Glob(x.path(founders[1], "data", pattern))
		var bytes int64
		for _, path := range paths {
			if info, err := os.Stat(path); err == nil {
				bytes += info.Size()
			}
		}
		x.t.Logf("%s: %d files, %.1f MB", pattern, len(paths), float64(bytes)/1e6)
	}
}

// compareWith alternates between the clusters, and logs the ratios of their voters' CPU times.
func (x *exampleShard) compareWith(young *exampleShard) {
	const pairs, payments, rounds = 7, 4000, 3000
	young.startWithBackup()
	idleCores := [2]float64{x.awaitIdle(), young.awaitIdle()}
	for _, load := range []struct {
		name  string
		count int
		run   func(*exampleShard)
	}{
		{"payment", payments, func(c *exampleShard) { c.payNew(payments, 32) }},
		{"round", rounds, func(c *exampleShard) { c.play(rounds, 30) }},
	} {
		var ratios, netRatios, micros []float64
		for range 1 + pairs {
			var used, net [2]float64
			for i, c := range []*exampleShard{x, young} {
				before, began := c.cpuTime(), time.Now()
				load.run(c)
				used[i] = (c.cpuTime() - before).Seconds()
				net[i] = used[i] - idleCores[i]*time.Since(began).Seconds()
			}
			ratios, netRatios = append(ratios, used[0]/used[1]), append(netRatios, net[0]/net[1])
			micros = append(micros, used[1]*1e6/float64(load.count))
		}
		// The first pair warms up.
		x.t.Logf("CPU time of a %s against the latest release: %.2f, and without that of idling %.2f, of %.0f µs",
			load.name, slices.Sorted(slices.Values(ratios[1:])), slices.Sorted(slices.Values(netRatios[1:])), micros[1:])
	}
	young.stopFounders()
}

// payThrough makes one payment after the other during an event, and logs the longest.
func (x *exampleShard) payThrough(event string, happen func()) {
	var done atomic.Bool
	var payer sync.WaitGroup
	var longest time.Duration
	payer.Go(func() {
		for !done.Load() {
			began := time.Now()
			x.payNew(1, 1)
			longest = max(longest, time.Since(began))
			<-time.After(20 * time.Millisecond)
		}
	})
	defer func(began time.Time) {
		done.Store(true)
		payer.Wait()
		x.t.Logf("%s: over after %.0f s, and the longest payment took %.2f s", event, time.Since(began).Seconds(), longest.Seconds())
	}(time.Now())
	happen()
}

func (x *exampleShard) restoreAndCheck() {
	from := []string{"--target", devBackup(x.backupDir), "--identity", devBackupKey(x.backupDir)}
	for _, node := range []string{"eu-2", "us-1", "ap-1"} {
		x.end(node)
	}
	h := newHosts(x.t, x.bin, "restored", len(founders))
	plan := "cluster: restored\noperators: [{id: acme, jurisdiction: TEST}, {id: rival, jurisdiction: TEST}]\nnodes:\n"
	for _, node := range founders {
		plan += fmt.Sprintf("  - {node: %s, region: %s, address: %q}\n", node, regionOf(node), h.address(node))
	}
	write(x.t, filepath.Join(h.home, "plan.yaml"), []byte(plan))
	x.measure("restore", slices.Concat([]string{"backup", "restore", "--as", "takeover", "--wait=0s", "--plan", filepath.Join(h.home, "plan.yaml"), "--out", h.dir, "--yes"}, from)...)
	x.hosts = h
	x.measureStart("after the restore")
	x.measure("drill", slices.Concat([]string{"backup", "drill"}, from)...)
	x.measure("ledger verify", "ledger", "verify", "--cluster", x.clusterFile())
}
