package drill_test

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/storage/objectstore/target"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

// bucket is a copy of a backup on a real S3 server, behind a proxy.
type bucket struct {
	*servers.Proxy

	original lost
	store    objectstore.Store
}

func upload(t *testing.T, l lost, server config.Target, prefix string) bucket {
	t.Helper()
	server.URL, server.Region = server.URL+"/"+prefix, "us-east-1"
	b := bucket{servers.NewProxy(t, server), l, must(target.Open(server))(t)}
	t.Cleanup(func() { check(t, b.store.Close()) })
	for name, content := range l.files(t) {
		if !strings.Contains(name, "/.") { // which would be a temporary file
			check(t, b.store.Put(t.Context(), name, bytes.NewReader(content)))
		}
	}
	return b
}

func (b bucket) access() []string {
	return []string{"--target", b.Target.URL, "--endpoint", b.Target.Endpoint, "--credentials-file", b.Target.CredentialsFile}
}

func (b bucket) command(name string, flags ...string) []string {
	return slices.Concat([]string{"backup", name, "--identity", b.original.identity}, b.access(), flags)
}

func (b bucket) restoreInto(t *testing.T, dir string, flags ...string) []string {
	t.Helper()
	if !slices.Contains(flags, "--as") {
		flags = append(flags, "--as", "copy")
	}
	return b.command("restore", append(flags, "--plan", writePlan(t, "prod-2", ""), "--out", dir, "--yes")...)
}

func isObject(r *http.Request, dir string) bool {
	return strings.Contains(r.URL.Path, dir) && strings.HasSuffix(r.URL.Path, ".age")
}

// fail makes the requests that match fail.
func (b bucket) fail(fault servers.Fault, matches func(*http.Request) bool) {
	b.Inject(func(r *http.Request) servers.Fault {
		if matches(r) {
			return fault
		}
		return servers.Fault{}
	})
}

func testBucket(t *testing.T, l lost) {
	server := servers.Start(t)
	servers.EnableVersioning(t, server)
	b := upload(t, l, server, "backup")
	for _, step := range []struct {
		name string
		test func(*testing.T, bucket)
	}{{"ReadOnly", testReadOnly}, {"Outage", testOutage}, {"Resume", testResume}, {"Cold", testCold}, {"AsOf", testAsOf}} {
		b.Inject(nil)
		t.Run(step.name, func(t *testing.T) { step.test(t, b) })
	}
}

func testReadOnly(t *testing.T, b bucket) {
	b.fail(servers.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}, func(r *http.Request) bool {
		if isObject(r, "/snapshots/") {
			t.Errorf("%s was downloaded", r.URL.Path)
		}
		return r.Method == http.MethodPut
	})
	if _, messages := run(t, cli.ExitFailed, b.restoreInto(t, t.TempDir(), "--as", "takeover")...); !strings.Contains(messages, "allow writes to _lineage/") {
		t.Error(messages)
	}
}

// wantComplete compares a restore with an undisturbed one.
func (b bucket) wantComplete(t *testing.T, output string) {
	t.Helper()
	for _, s := range b.original.copy(t).restore(t, "prod-2").Restored.Shards {
		if !strings.Contains(output, s.Hash) {
			t.Errorf("shard %d does not end with %s:\n%s", s.Shard, s.Hash, output)
		}
	}
}

// The outage begins in the middle of the first segment. In the long tier, it lasts a minute.
func testOutage(t *testing.T, b bucket) {
	const minioAttempts = 5
	var mu sync.Mutex
	var first string
	var until time.Time
	refused := 0
	b.Inject(func(r *http.Request) servers.Fault {
		mu.Lock()
		defer mu.Unlock()
		if first == "" && isObject(r, "/segments/") {
			first, until = r.URL.Path, time.Now().Add(time.Duration(tier.Size(0, 60))*time.Second)
			return servers.Fault{CutAfterBytes: 100}
		}
		if first == "" || refused >= minioAttempts && time.Now().After(until) {
			return servers.Fault{}
		}
		if r.URL.Path == first {
			refused++
		}
		return servers.Unavailable
	})
	out, messages := run(t, 0, b.restoreInto(t, t.TempDir())...)
	if b.wantComplete(t, out); !strings.Contains(messages, "Retrying for up to") {
		t.Errorf("the outage was not reported:\n%s", messages)
	}
	t.Log(messages)
}

// commandVariable makes the test binary run a command line, so that a test can kill it.
const commandVariable = "EDGEREEL_TEST_COMMAND"

func TestMain(m *testing.M) {
	if os.Getenv(commandVariable) != "" {
		os.Exit(cli.Main(context.Background(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
	}
	// Tests that use real time must not be parallel, or they would share one thread with simulations.
	os.Exit(tier.Simulations(m).Run())
}

// A restore is killed, then gives up, and then finishes. The modules come after all shards.
func testResume(t *testing.T, b bucket) {
	dir := t.TempDir()
	command := b.restoreInto(t, dir)
	running, stalled := context.WithTimeout(t.Context(), 2*time.Minute)
	defer stalled()
	b.fail(servers.Unavailable, func(r *http.Request) bool {
		if isObject(r, "/blobs/") {
			stalled()
		}
		return isObject(r, "/blobs/")
	})
	child := exec.CommandContext(t.Context(), must(os.Executable())(t), command...)
	child.Env = append(os.Environ(), commandVariable+"=1")
	check(t, child.Start())
	<-running.Done()
	if _, messages := run(t, cli.ExitFailed, append(command, "--retry-for", "0s")...); !strings.Contains(messages, "another restore") {
		t.Errorf("a second restore into the same directory:\n%s", messages)
	}
	check(t, child.Process.Kill())
	_ = child.Wait() // it reports the kill

	_, messages := run(t, cli.ExitFailed, append(command, "--retry-for", "0s")...)
	if left := must(os.ReadDir(filepath.Join(dir, "restoring")))(t); len(left) != 2 || !strings.Contains(messages, "repeat the command") {
		t.Errorf("a failed restore left %v:\n%s", left, messages)
	}
	b.fail(servers.Fault{Status: http.StatusForbidden, Code: "DownloadedTwice"}, func(r *http.Request) bool { return isObject(r, "/shard-") })
	out, _ := run(t, 0, command...)
	b.wantComplete(t, out)
	if _, err := os.Stat(filepath.Join(dir, "restoring")); err == nil {
		t.Error("the downloads were left behind")
	}
}

// Every segment is cold while the cluster is restored, is lost again, and is restored once more.
func testCold(t *testing.T, b bucket) {
	b.fail(servers.Cold, func(r *http.Request) bool { return strings.Contains(r.URL.Path, "/segments/") })
	if v := runJSON[restore.Verification](t, 0, b.command("verify")...); v.Cold < 4 || !v.Restorable || len(v.NotChecked) == 0 {
		t.Errorf("verify: %+v", v)
	}
	if out, _ := run(t, 0, b.command("drill", "--max-age=0")...); !strings.Contains(out, "in cold storage") {
		t.Errorf("the drill does not say what it skipped:\n%s", out)
	}
	dir, next := t.TempDir(), b.original
	next.target = t.TempDir()
	command := b.command("restore", withRole("--plan", next.plan(t, "prod-2"), "--out", dir, "--yes")...)
	if _, messages := run(t, cli.ExitFailed, command...); !strings.Contains(messages, "with --segments") {
		t.Errorf("a complete restore:\n%s", messages)
	}
	run(t, 0, append(command, "--segments", "16")...)
	c, payer := startCluster(t, dir), next.wallets["late-player-0"]
	for i := range segmentRecords {
		c.deposit(payer, fmt.Sprint("new-", i), 1)
	}
	retry, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := c.Deposit(retry, &edgereelv1.DepositRequest{Wallet: next.wallets[boris], TransactionId: "bank-transfer", AmountMinor: 1_000_000, Currency: "EUR"})
	if balance := c.show(next.wallets[boris]).GetWallet().GetBalanceMinor(); !strings.HasPrefix(fmt.Sprint(err), "unknown") || balance > 1_500_000 {
		t.Errorf("the retry of a cold deposit left %d: %v", balance, err)
	}
	patience.Until(t, "the first snapshots", func() bool {
		return runJSON[restore.Outline](t, 0, "backup", "status", "--cluster", c.file).RestorePointMS > 0
	})
	next.await(t, "prod-2")
	if status := c.run("cluster", "status") + c.run("backup", "status"); strings.Contains(status, "lost") || strings.Contains(status, "Error") || !strings.Contains(status, "backup of cluster prod,") {
		t.Errorf("want a dependency and no alarm:\n%s", status)
	}
	c.stop()

	b.fail(servers.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}, func(*http.Request) bool { return true })
	third := next.restore(t, "prod-3", "--segments", "16")
	b.Inject(nil)
	if v := runJSON[restore.Verification](t, 0, next.command("verify")...); !slices.Equal(v.DependsOn, []string{"prod"}) {
		t.Errorf("verify: %+v", v)
	}
	if whole := next.copy(t).restore(t, "prod-4"); len(whole.Restored.HistoryIn) > 0 {
		t.Errorf("a complete restore through both backups: %+v", whole.Restored)
	}
	c = startCluster(t, third.dir)
	c.wantHistory(next.wallets[boris], "bank-transfer", 1_000_000)
	if balance := c.show(payer).GetWallet().GetBalanceMinor(); balance != 14+segmentRecords {
		t.Errorf("the second cluster's deposits left %d", balance)
	}
	if status := c.run("backup", "now"); strings.Contains(status, "depends") {
		t.Errorf("after the upload:\n%s", status)
	}
	c.stop()
	b.fail(servers.Fault{Status: http.StatusNotFound, Code: "NoSuchBucket"}, func(*http.Request) bool { return true })
	check(t, os.RemoveAll(filepath.Join(next.target, "prod-2")))
	if v := runJSON[restore.Verification](t, 0, next.command("verify")...); len(v.DependsOn) > 0 {
		t.Errorf("verify: %+v", v)
	}
}

// wantHistory checks everything that needs the record of an old deposit.
func (c *cluster) wantHistory(wallet, transaction string, amountMinor int64) {
	c.t.Helper()
	if !c.deposit(wallet, transaction, amountMinor).GetRepeat() {
		c.t.Errorf("%s was booked twice", transaction)
	}
	statement := must(c.GetStatement(c.t.Context(), &edgereelv1.GetStatementRequest{Wallet: wallet, Limit: 5}))(c.t).String()
	for name, text := range map[string]string{"statement": statement, "feed": c.run("ledger", "follow", "--until-head")} {
		if !strings.Contains(text, `"`+transaction+`"`) {
			c.t.Errorf("the %s lacks %s", name, transaction)
		}
	}
	c.run("ledger", "verify")
}

// Someone with the voters' credentials deletes the whole backup.
func testAsOf(t *testing.T, b bucket) {
	asOf := "--as-of=" + restore.TimeText(servers.NextSecond()-1)
	for name := range b.original.files(t) {
		if objectstore.CheckName(name) == nil {
			check(t, b.store.Delete(t.Context(), name))
		}
	}
	dir := t.TempDir()
	run(t, cli.ExitFailed, b.restoreInto(t, dir)...)
	run(t, cli.ExitUsage, b.original.command("verify", asOf)...)
	run(t, 0, append([]string{"backup", "list", asOf}, b.access()...)...)
	run(t, 0, b.command("verify", asOf)...)
	if tier.Size(0, 1) == 1 {
		run(t, 0, b.command("drill", "--max-age=0", asOf)...)
	}
	section := fmt.Sprintf("backup: {recipients: [%s], target: {url: %q, endpoint: %q, credentials_file: %q}}\n", b.original.recipient, b.Target.URL, b.Target.Endpoint, b.Target.CredentialsFile)
	out, _ := run(t, 0, b.command("restore", asOf, "--segments", "1", "--as", "takeover", "--wait=0s", "--plan", writePlan(t, "prod-5", section), "--out", dir, "--yes")...)
	b.wantComplete(t, out)
	c := startCluster(t, dir)
	c.wantHistory(b.original.wallets[boris], "bank-transfer", 1_000_000)
	c.block(boris)
	c.run("backup", "now")
	c.stop()
	again := runJSON[restored](t, 0, b.restoreInto(t, t.TempDir(), asOf, "--cluster-id", "prod", "--segments", "1", "--as", "takeover", "--wait=0s")...)
	if !slices.Contains(again.Backup.Related, "prod-5") || again.Restored.Shards[0].AddedBlocks == 0 {
		t.Errorf("the successor's later block was not restored: %+v", again)
	}
}
