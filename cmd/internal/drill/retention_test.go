package drill_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math/bits"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/audit/watch"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// clusterAge is how long before today the aged cluster was founded and used.
const clusterAge = 200 * 24 * time.Hour

// aged is a cluster with a term of 124 days, and what its players did long ago. A hold keeps shard 2.
type aged struct {
	lost

	dir, archive, watched string
	// paused is the directory of an auditor who last watched long ago.
	paused string
	// anna is active today. idle is self-excluded, absent has an open round, and held is in shard 2.
	anna, idle, absent, held string
	openStep                 *edgereelv1.PlayResponse
	oldRound, oldProof       string
	oldCursor                *edgereelv1.Cursor
}

type retentionReport struct {
	TermDays uint32 `json:"term_days"`
	Holds    []struct{ Name string }
	Shards   []struct {
		PrunedSeq uint64   `json:"pruned_seq"`
		HeldBack  []string `json:"held_back"`
		Deleting  []string
	}
}

// found creates the files of a cluster whose certificates and token were valid long ago, and still are.
func (a *aged) found(t *testing.T) {
	plan, then := must(provision.ReadPlan(a.plan(t, "prod")))(t), time.Now().Add(-clusterAge)
	for i := range plan.Nodes {
		plan.Nodes[i].Config.Storage.Archive = config.Archive{Target: config.Target{URL: a.archive}, AfterHours: 1e-4}
		// With a short log, a new voter needs a snapshot and the journal's segments.
		plan.Nodes[i].Config.Raft = config.Raft{SnapshotEntries: 30, SnapshotCheckMS: 500, TrailingEntries: 20}
	}
	made := must(provision.Prepare(provision.Folder(a.dir), plan, then))(t)
	issuer := must(made.Tokens())(t)
	issuer.Now = func() time.Time { return then }
	file := &clusterfile.File{Schema: clusterfile.Schema, CA: made.CA(), OperatorToken: must(issuer.Operator("acme", gateway.AllRoles(), 4*clusterAge))(t)}
	for _, n := range plan.Nodes {
		check(t, made.Certify(n.Node, then, 4*clusterAge))
		file.Nodes = append(file.Nodes, clusterfile.Node{Node: n.Node, Region: n.Region, API: n.Public, Admin: n.Config.Addresses.Admin})
	}
	check(t, clusterfile.Write(filepath.Join(a.dir, "cluster.json"), file))
}

func (c *cluster) retention(args ...string) string {
	c.t.Helper()
	return c.run(append([]string{"ledger", "retention", args[0], "--reason", "test"}, args[1:]...)...)
}

func (c *cluster) showRetention() retentionReport {
	c.t.Helper()
	return runJSON[retentionReport](c.t, 0, "ledger", "retention", "show", "--cluster", c.file)
}

// awaitPruned returns a shard's boundary once all voters have deleted what precedes it.
func (c *cluster) awaitPruned(shard int) (seq uint64) {
	c.t.Helper()
	patience.Until(c.t, fmt.Sprint("the pruning of shard ", shard), func() bool {
		s := c.showRetention().Shards[shard-1]
		seq = s.PrunedSeq
		return seq > 0 && len(s.Deleting) == 0
	})
	return seq
}

func (c *cluster) prove(round string) string {
	c.t.Helper()
	path := filepath.Join(c.t.TempDir(), "proof.json")
	check(c.t, os.WriteFile(path, []byte(c.run("ledger", "export-round", round, "--proof")), 0o600))
	return path
}

// closedRound plays a round in a session of its own.
func (c *cluster) closedRound(player, wallet string) string {
	c.t.Helper()
	session := c.sitDown(player, wallet)
	round := playWholeRound(c.t, session).GetRound()
	must(session.Close(c.t.Context()))(c.t)
	return round
}

func playLongAgo(t *testing.T) *aged {
	a := &aged{lost: newTarget(t), dir: t.TempDir(), archive: t.TempDir(), watched: t.TempDir(), paused: t.TempDir()}
	a.found(t)
	c := startClusterAt(t, a.dir, -clusterAge)
	c.awaitReady()
	a.anna, a.idle, a.absent, a.held = c.funded(anna), c.funded(boris), c.open("carl", "eu"), c.open("dora", "us")
	c.block(boris)
	a.oldRound = c.closedRound(anna, a.anna)
	a.oldCursor = &edgereelv1.Cursor{Shard: 1, Seq: c.deposit(a.absent, "funds", 10_000_000).GetPosition().GetShardSeq()}
	session := c.sitDown("carl", a.absent)
	for !a.openStep.GetRoundOpen() {
		a.openStep = must(session.Play(t.Context(), client.Bet{Mode: "buy", StakeMinor: 100}))(t)
	}
	for i := range 5 * segmentRecords {
		c.deposit(a.anna, fmt.Sprint("old-", i), 10)
		c.deposit(a.held, fmt.Sprint("old-", i), 10)
	}
	patience.Until(t, "the first checkpoint", func() bool {
		_, err := must(c.client.Node("eu", c.token))(t).GetCheckpoint(t.Context(), &edgereelv1.GetCheckpointRequest{Shard: 1})
		return err == nil
	})
	a.oldProof = c.prove(a.oldRound)
	c.run("ledger", "watch", a.paused)
	for i := range segmentRecords { // so that its checkpoint is in a segment that will be pruned
		c.deposit(a.anna, fmt.Sprint("watched-", i), 10)
	}
	c.wantFailure(cli.ExitFailed, "must be 124", "ledger", "retention", "set", "123d", "--reason", "test")
	for _, name := range []string{"ann", "Ann"} {
		if out := c.retention("set", "124d", "--person", name); !strings.Contains(out, "waits for a second approver") || c.showRetention().TermDays != 0 {
			t.Fatalf("after the approval of %s: %s", name, out)
		}
	}
	c.retention("set", "124d", "--person", "ben")
	c.wantFailure(cli.ExitFailed, "unknown_operator", "ledger", "retention", "hold", "typo", "--operator", "acne", "--reason", "test")
	c.retention("hold", "case-1", "--wallet", a.held)
	c.run("backup", "now")
	patience.Until(t, "the archive", func() bool { return len(oldFiles(t, a.archive, "00000001/*/*", segmentRecords)) > 0 })
	if shards := c.showRetention().Shards; shards[0].PrunedSeq != 0 {
		t.Fatalf("history within the term was pruned: %+v", shards)
	}
	c.stop()
	return a
}

// keepPaying deposits cents into a wallet until the returned function is called, which counts them.
func (c *cluster) keepPaying(wallet string) (stop func() int64) {
	ctx, cancel := context.WithCancel(c.t.Context())
	operator, done := c.client.Operator(c.token), make(chan int64, 1)
	go func() {
		var paid int64
		for ; wait.For(ctx, 40*time.Millisecond) || paid < 4*segmentRecords; paid++ {
			if _, err := operator.Deposit(c.t.Context(), &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: fmt.Sprint("new-", paid), AmountMinor: 1, Currency: "EUR"}); err != nil {
				c.t.Errorf("a deposit during pruning: %v", err)
				break
			}
		}
		done <- paid
	}()
	return func() int64 {
		cancel()
		return <-done
	}
}

// oldFiles lists the files below dir that match a pattern and are named after a sequence up to lastSeq.
func oldFiles(t *testing.T, dir, pattern string, lastSeq uint64) []string {
	t.Helper()
	return slices.DeleteFunc(must(filepath.Glob(filepath.Join(dir, pattern)))(t), func(name string) bool {
		return filepath.Base(name) > fmt.Sprintf("%020d~", lastSeq)
	})
}

func TestRetention(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		a := playLongAgo(t)
		stored := func(lastSeq uint64) []string {
			return slices.Concat(oldFiles(t, a.dir, "nodes/*/data/journal/*1/*.seg", lastSeq), oldFiles(t, a.archive, "00000001/*/*", lastSeq),
				oldFiles(t, a.target, "prod/*/shard-1/segments/*", lastSeq))
		}
		if len(oldFiles(t, a.target, "prod/*/shard-1/segments/*", segmentRecords)) == 0 {
			t.Fatalf("the first segment is only in %q", stored(segmentRecords))
		}
		c := startCluster(t, a.dir)
		c.run("cluster", "confirm-clocks", "--reason", "the cluster was stopped")
		before, stop := c.show(a.anna).GetWallet().GetBalanceMinor(), c.keepPaying(a.anna)
		boundary := c.awaitPruned(1)
		patience.Until(t, "the deletion from the backup", func() bool { return len(stored(boundary)) == 0 })
		if paid := stop(); c.show(a.anna).GetWallet().GetBalanceMinor() != before+paid || boundary < 5*segmentRecords {
			t.Fatalf("the boundary is at %d, and the balance is not %d + %d", boundary, before, paid)
		}
		if s := c.showRetention().Shards[1]; s.PrunedSeq != 0 || !slices.Equal(s.HeldBack, []string{"the legal hold case-1"}) {
			t.Fatalf("the held shard is at %+v", s)
		}
		t.Log(c.run("ledger", "retention", "show"))
		reports := a.rebuildReports(c)
		a.checkLiveWallets(c)
		a.checkReconciliation(c, reports)
		round := c.closedRound(anna, a.anna)
		a.checkReaders(c, boundary, round)
		a.checkErasure(c)
		a.replaceVoter(c, boundary)

		at := c.divideTime(a.anna)
		c.deposit(a.anna, "undone", 5)
		c.wantFailure(cli.ExitVerdict, "Shard 1 had already pruned", "ledger", "retention", "hold", "case-2", "--wallet", a.anna, "--from", "1999-01-01", "--reason", "test")
		a.await(t, "prod")
		c.stop()
		a.checkBackup(t)
		c = startCluster(t, a.restore(t, "prod-2", "--time", at, "--segments", "1", "--as", "takeover").dir)
		if r := c.showRetention(); r.TermDays != 124 || len(r.Holds) != 2 || r.Shards[0].PrunedSeq != boundary {
			t.Fatalf("the restored cluster has %+v", r)
		}
		a.checkReaders(c, boundary, round)
		if c.retention("release", "case-1", "--person", "ann"); len(c.showRetention().Holds) != 2 {
			t.Fatal("one approver has released a hold")
		}
		c.retention("release", "case-1", "--person", "ben")
		c.awaitPruned(2)
		c.run("ledger", "verify")
		log := c.run("cluster", "audit-log")
		for _, action := range []string{"retention proposed", "retention set", "legal hold placed", "legal hold release proposed", "legal hold released", "history pruned"} {
			if !strings.Contains(log, action) {
				t.Errorf("the audit log lacks %q:\n%s", action, log)
			}
		}

		// The original backup lacks the successor's hold, and the successor has released one of the original's.
		c.retention("hold", "case-3", "--operator", "acme")
		c.wantFailure(cli.ExitFailed, "legal hold", "player", "erase", "dora", "--approver", "ben")
		c.run("backup", "now")
		c.stop()
		a.wantHolds(t, "prod", "case-1", "case-2", "case-3")
		a.wantHolds(t, "prod-2", "case-2", "case-3")
	})
}

// wantHolds restores a cluster, and reads the holds from a voter's trust record.
func (a *aged) wantHolds(t *testing.T, from string, want ...string) {
	t.Helper()
	dir := a.copy(t).restore(t, "prod-3", "--cluster-id", from).dir
	cfg := must(restore.NodeConfig(provision.Folder(dir), "eu"))(t)
	var got []string
	for _, h := range must(keystore.Open(&cfg, time.Now, rand.Reader))(t).View().Record().Retention.Holds {
		got = append(got, h.Name)
	}
	if !slices.Equal(got, want) {
		t.Errorf("a restore of %s has the holds %q, want %q", from, got, want)
	}
}

// checkLiveWallets uses wallets whose state refers to pruned records.
func (a *aged) checkLiveWallets(c *cluster) {
	t := c.t
	balance := c.show(a.anna).GetWallet().GetBalanceMinor()
	_, err := c.Deposit(t.Context(), &edgereelv1.DepositRequest{Wallet: a.anna, TransactionId: "funds", AmountMinor: 1000, Currency: "EUR"})
	if failed, _ := errors.AsType[*client.Error](err); failed == nil || failed.Effect != client.Unknown || failed.Code != "key_expired" || !c.deposit(a.anna, "new-0", 1).GetRepeat() {
		t.Errorf("the retry of a pruned payment: %v", err)
	}
	if got := c.show(a.anna).GetWallet().GetBalanceMinor(); got != balance || c.open(anna, "eu") != a.anna {
		t.Errorf("retries have changed the balance from %d to %d", balance, got)
	}
	page := must(c.GetStatement(t.Context(), &edgereelv1.GetStatementRequest{Wallet: a.idle, Limit: 10}))(t)
	if page.GetOpeningMinor() != 1000 || page.GetClosingMinor() != 1000 || page.GetBeginsMs() == 0 || len(page.GetLines()) != 0 {
		t.Errorf("the statement of an idle wallet is %v", page)
	}
	c.wantExcluded(boris, a.idle)
	c.block(boris)

	session, step := c.sitDown("carl", a.absent), a.openStep
	token := must(c.IssuePlayerToken(t.Context(), &edgereelv1.IssuePlayerTokenRequest{Wallet: a.absent, Player: "carl", TtlSeconds: 60}))(t).GetToken()
	if _, err := c.client.Player(token, a.absent).LookUpStep(t.Context(), a.absent+"-1", step.GetStep()); client.CodeOf(err) != "pruned" {
		t.Errorf("the look-up of a pruned step: %v", err)
	}
	for step.GetRoundOpen() {
		step = must(session.Play(t.Context(), client.Bet{Action: uint32(bits.TrailingZeros32(step.GetNextActions()))}))(t)
	}
	if step.GetRound() != a.openStep.GetRound() || c.show(a.absent).GetWallet().GetHeldMinor() != 0 {
		t.Errorf("the abandoned round %s has ended with %v", a.openStep.GetRound(), step)
	}
	must(session.Close(t.Context()))(t)
}

// checkReaders reads shard 1 in every way, on both sides of its boundary.
func (a *aged) checkReaders(c *cluster, boundary uint64, round string) {
	t := c.t
	report := runJSON[verify.Report](t, 0, "ledger", "verify", "--cluster", c.file)
	if got := report.Coverage[0]; got.PrunedSeq != boundary || got.FromSeq != boundary+1 || got.ToSeq <= got.FromSeq || report.Revealed == 0 {
		t.Errorf("the verification covers %+v, and has replayed %d steps", got, report.Revealed)
	}
	c.wantFailure(cli.ExitUnproved, "history begins at", "ledger", "verify", "--shard", "1", "--to", fmt.Sprint(boundary))
	a.checkStatements(c)
	c.wantFailure(cli.ExitFailed, "pruned", "ledger", "export-round", a.oldRound)
	if _, err := c.LookUpTransaction(t.Context(), &edgereelv1.LookUpTransactionRequest{Wallet: a.anna, TransactionId: "funds"}); client.CodeOf(err) != "pruned" {
		t.Errorf("the look-up of a pruned payment: %v", err)
	}
	feed := c.client.Feed(func() (string, error) { return c.token, nil })
	for _, err := range feed.Follow(t.Context(), &edgereelv1.FollowRequest{After: a.oldCursor}) {
		if client.CodeOf(err) != "pruned" {
			t.Errorf("a cursor before the boundary: %v", err)
		}
		break
	}
	var starts []uint64
	for res, err := range feed.Follow(t.Context(), &edgereelv1.FollowRequest{After: &edgereelv1.Cursor{Shard: 1}}) {
		if starts = append(starts, must(res, err)(t).GetPruned().GetToSeq()); len(res.GetEvents()) > 0 {
			break
		}
	}
	if starts[0] != boundary {
		t.Errorf("a new consumer was told of the boundaries %v", starts)
	}
	c.run("ledger", "watch", a.watched)
	if s := runJSON[watch.Report](t, cli.ExitUnproved, "ledger", "watch", a.paused, "--cluster", c.file).Shards[0]; s.Status != watch.Unproved || uint64(s.Size) <= boundary {
		t.Errorf("an auditor who has paused gets %+v", s)
	}
	for _, proof := range []string{a.oldProof, c.prove(round)} {
		run(t, 0, "round", "verify", "--module", cometSpins, "--record", proof, "--keys", filepath.Join(a.watched, watch.KeysFile))
	}
}

// checkStatements pages through a wallet whose long links lead into pruned history.
func (a *aged) checkStatements(c *cluster) {
	t := c.t
	var counts []int
	for _, newestFirst := range []bool{false, true} {
		var lines []*edgereelv1.StatementLine
		var oldest *edgereelv1.GetStatementResponse
		for req := (&edgereelv1.GetStatementRequest{Wallet: a.anna, Limit: 20, NewestFirst: newestFirst}); oldest == nil || req.GetCursor() != ""; {
			page := must(c.GetStatement(t.Context(), req))(t)
			if lines, req.Cursor = append(lines, page.GetLines()...), page.GetNextCursor(); oldest == nil || newestFirst {
				oldest = page
			}
		}
		sum := oldest.GetOpeningMinor()
		for _, line := range lines {
			sum += line.GetChangeMinor()
		}
		if oldest.GetOpeningMinor() == 0 || oldest.GetBeginsMs() == 0 || oldest.GetEarlier() == 0 || sum != c.show(a.anna).GetWallet().GetBalanceMinor() {
			t.Errorf("%d lines add up to %d from the page %v", len(lines), sum, oldest)
		}
		counts = append(counts, len(lines))
	}
	if out := c.run("wallet", "statement", a.anna, "--last", "5000"); counts[0] != counts[1] || !strings.Contains(out, "History begins at") {
		t.Errorf("the two orders have %v lines, and the command prints\n%s", counts, out)
	}
	for _, req := range []*edgereelv1.GetStatementRequest{{Wallet: a.anna, Limit: 1, Cursor: "2"}, {Wallet: a.anna, Limit: 1, ToMs: 1000}} {
		if _, err := c.GetStatement(t.Context(), req); client.CodeOf(err) != "pruned" {
			t.Errorf("the statement %v: %v", req, err)
		}
	}
}

func (a *aged) checkErasure(c *cluster) {
	t := c.t
	c.wantFailure(cli.ExitFailed, "legal hold", "player", "erase", "dora", "--approver", "ben")
	must(c.Withdraw(t.Context(), &edgereelv1.WithdrawRequest{Wallet: a.idle, TransactionId: "out", AmountMinor: 1000, Currency: "EUR"}))(t)
	left := must(c.ErasePlayer(t.Context(), &edgereelv1.ErasePlayerRequest{Player: boris, Approver: "ben"}))(t).GetRemains()[0]
	if days := time.Until(time.UnixMilli(left.GetUntilMs())).Hours() / 24; left.GetKind() != "ledger" || days < 124 || days > 131 {
		t.Errorf("the erasure leaves %v", left)
	}
}

// replaceVoter expects a new voter that lacks nothing, has nothing pruned, and signs checkpoints.
func (a *aged) replaceVoter(c *cluster, boundary uint64) {
	t, dir := c.t, c.t.TempDir()
	address := fmt.Sprint("127.0.0.1:", must(provision.FreePorts(2))(t))
	invited := runJSON[struct{ Token string }](t, 0, "cluster", "invite", "ap2", "--region", "ap", "--role", "voter", "--address", address, "--replace", "ap", "--cluster", c.file)
	check(t, c.voters["ap"].Close())
	run(t, 0, "node", "join", invited.Token, "--out", dir)
	c.start(must(config.LoadWith(filepath.Join(dir, "node.yaml"), nil))(t))
	admin := must(c.client.Node("eu", c.token))(t)
	patience.Until(t, "the admission", func() bool {
		res, err := admin.GetTrust(t.Context(), &edgereelv1.GetTrustRequest{})
		return err == nil && len(res.GetInvitations()) == 0
	})
	c.run("cluster", "login")
	c.connect()
	patience.Until(t, "the new voter's checkpoint", func() bool {
		_, err := must(c.client.Node("ap2", c.token))(t).GetCheckpoint(t.Context(), &edgereelv1.GetCheckpointRequest{Shard: 1})
		return err == nil && len(c.voters["ap2"].Journal(1).Unavailable()) == 0
	})
	if files := oldFiles(t, dir, "data/journal/*1/*.seg", boundary); len(files) > 0 || c.voters["ap2"].Journal(1).Boundary().Seq != boundary {
		t.Errorf("the new voter has %q", files)
	}
	if out := c.run("cluster", "status"); strings.Contains(out, "missing") || strings.Contains(out, "lost") {
		t.Error(out)
	}
	c.run("ledger", "verify")
}

func (a *aged) checkBackup(t *testing.T) {
	run(t, 0, a.command("verify")...)
	run(t, 0, a.command("drill", "--segments", "0")...)
	rootless := a.copy(t)
	for _, m := range rootless.manifests(t, backup.KindRoots) {
		check(t, os.Remove(filepath.Join(rootless.target, m.Name)))
	}
	wantFinding(t, string(restore.ErrMissingRoots), rootless.command("verify")...)
}
