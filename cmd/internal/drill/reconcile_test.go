package drill_test

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/watch"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// undoneDay is a backup, and what happened in it after the time to which the tests restore.
type undoneDay struct {
	lost

	before string
	// settled is an earlier round of a session that is open at that time.
	settled string
	// watched is the directory of an auditor who saw the end of the day.
	watched string
	// Boris played undoneRounds, won wonMinor beyond their costs, and withdrew everything.
	undoneRounds int
	wonMinor     int64
}

func TestReconcile(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	original := undoneDay{lost: newTarget(t), watched: t.TempDir()}
	lostAt := simulatePast(t, func(t *testing.T) { original = playUndoneDay(t, original) })
	for name, test := range map[string]func(*testing.T, undoneDay){"Rebook": testRebook, "RebookFile": testRebookFile, "PaymentsOfASuccessor": testPaymentsOfASuccessor, "SeedsOfACopy": testSeedsOfACopy, "SeedsAfterTakeover": testSeedsAfterTakeover} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := original
			d.lost = d.copy(t)
			loopback.SimulateFrom(t, lostAt, func(t *testing.T) { test(t, d) })
		})
	}
}

func (c *cluster) sitDown(player, wallet string) *client.Session {
	c.t.Helper()
	token := must(c.IssuePlayerToken(c.t.Context(), &edgereelv1.IssuePlayerTokenRequest{Wallet: wallet, Player: player, TtlSeconds: 3600}))(c.t).GetToken()
	return must(c.client.Player(token, wallet).Sit(c.t.Context(), game, "seed"))(c.t)
}

func playWholeRound(t *testing.T, s *client.Session) *edgereelv1.PlayResponse {
	t.Helper()
	step := must(s.Play(t.Context(), client.Bet{Mode: "base", StakeMinor: 100}))(t)
	for step.GetRoundOpen() {
		step = must(s.Play(t.Context(), client.Bet{Action: 1}))(t)
	}
	return step
}

// walletCommand runs a subcommand of wallet whose arguments have no spaces.
func (c *cluster) walletCommand(format string, args ...any) {
	c.t.Helper()
	c.run(strings.Fields("wallet " + fmt.Sprintf(format, args...) + " --reason=test")...)
}

func (c *cluster) wantFailure(code int, text string, args ...string) {
	c.t.Helper()
	if out, errs := run(c.t, code, append(args, "--cluster", c.file)...); !strings.Contains(out+errs, text) {
		c.t.Errorf("%q: want %q in\n%s%s", args, text, out, errs)
	}
}

// divideTime returns a time that separates the wallet's earlier operations from its later ones.
func (c *cluster) divideTime(wallet string) string {
	c.t.Helper()
	c.run("backup", "now")
	atMS := c.show(wallet).GetPosition().GetShardTimeMs()
	patience.Until(c.t, "the shard's clock", func() bool { return c.show(wallet).GetPosition().GetShardTimeMs() > atMS })
	return restore.TimeText(atMS)
}

// playUndoneDay uses only wallets of shard 1, so that one clock orders all operations.
func playUndoneDay(t *testing.T, d undoneDay) undoneDay {
	t.Helper()
	dir := t.TempDir()
	run(t, 0, "cluster", "init", "--offline", "--plan", d.plan(t, "prod"), "--out", dir)
	c := startCluster(t, dir)
	winner := c.open(boris, "eu")
	grant := func(id string) {
		c.walletCommand("free-rounds grant %s --id=%s --game=%s --rounds=5 --stake=100 --expires=%s", winner, id, game, time.Now().AddDate(0, 1, 0).Format(time.DateOnly))
	}
	c.deposit(winner, "funds", 10_000_000)
	grant("abused")
	c.run("operator", "set", "acme", "--second-approver", "true", "--reason", "policy")
	session := c.sitDown(boris, winner)
	step := playWholeRound(t, session)
	d.settled, d.before = step.GetRound(), c.divideTime(winner)

	startMinor := step.GetBalanceMinor()
	for d.undoneRounds < 3 || d.wonMinor == 0 {
		step = playWholeRound(t, session)
		d.undoneRounds, d.wonMinor = d.undoneRounds+1, step.GetBalanceMinor()-startMinor
	}
	c.walletCommand("withdraw %s --transaction=payout --amount=%d --approver=ben", winner, step.GetBalanceMinor())
	c.walletCommand("free-rounds cancel %s --id=abused", winner)
	grant("later")

	late := c.open(anna, "eu")
	c.deposit(late, "=card", 50_000)
	c.deposit(late, "twice", 50_000)
	c.walletCommand("reverse %s --transaction=back --original=twice --approver=ben", late)
	c.walletCommand("chargeback %s --transaction=dispute --original==card --amount=2000 --approver=ben", late)
	c.walletCommand("withdraw %s --transaction=payout --amount=300 --approver=ben", late)
	c.run("player", "block", anna, "--person", "ben", "--reason", "asked", "--self-exclusion", "--until", "forever")
	c.run("player", "block", anna, "--person", "ben", "--reason", "court order", "--freeze-money")
	c.walletCommand("correct %s --transaction=fee --amount=-40 --approver=ben", late)
	d.wallets[boris], d.wallets[anna] = winner, late
	c.run("ledger", "watch", d.watched)
	c.run("backup", "now")
	c.stop()
	return d
}

// rebook repeats a payment twice, and expects only the first call to book it.
func (c *cluster) rebook(p restore.UndonePayment) {
	c.t.Helper()
	args := []string{"wallet", strings.TrimSuffix(p.Kind, "ion"), p.Wallet, "--transaction=" + p.TransactionID, "--reason=restored", "--cluster", c.file}
	if p.Kind == "withdraw" || p.Kind == "chargeback" {
		p.AmountMinor *= -1
	}
	if p.Kind != "reverse" {
		args = append(args, fmt.Sprint("--amount=", p.AmountMinor), "--currency="+p.Currency)
	}
	if p.Reverses != "" {
		args = append(args, "--original="+p.Reverses)
	}
	// A slow first call is hedged and can be marked as a repeat too, so only its position tells.
	type booking struct {
		Repeat   bool
		ShardSeq uint64 `json:"shard_seq"`
	}
	head := c.show(p.Wallet).GetPosition().GetShardSeq()
	first, again := runJSON[booking](c.t, 0, args...), runJSON[booking](c.t, 0, args...)
	if first.ShardSeq <= head || again != (booking{true, first.ShardSeq}) {
		c.t.Errorf("%+v: after the sequence %d, the first call gave %+v and the second %+v", p, head, first, again)
	}
}

func (d undoneDay) checkLists(t *testing.T, r restored) {
	t.Helper()
	want := restore.UndoneRounds{Operator: "acme", Wallet: d.wallets[boris], Currency: "EUR", Rounds: d.undoneRounds, NetMinor: d.wonMinor}
	if !slices.Equal(r.Undone.Rounds, []restore.UndoneRounds{want}) || len(r.rows(t, restore.UndoneRoundsFile)) != d.undoneRounds {
		t.Errorf("the undone rounds are %+v, want %+v", r.Undone.Rounds, want)
	}
	var grants []string
	for _, row := range r.rows(t, restore.UndoneGrantsFile) {
		grants = append(grants, strings.Join(slices.Concat(row[1:4], row[6:9], row[11:12]), ","))
	}
	if !slices.Equal(grants, []string{"acme,cancel_free_rounds,abused,,0,0,0", "acme,grant_free_rounds,later,comet-spins,100,5,0"}) || len(r.Undone.Grants) != 2 {
		t.Errorf("the undone grants are %q", grants)
	}
	if len(r.Undone.Payments) != 7 || len(r.rows(t, restore.UndoneCashFile)) != 7 {
		t.Fatalf("the undone payments are %+v", r.Undone.Payments)
	}
}

// awaitOutstanding waits until doctor says exactly this about the brand's payments.
func (c *cluster) awaitOutstanding(want string) {
	c.t.Helper()
	patience.Until(c.t, "doctor to report "+want, func() bool {
		var out strings.Builder
		cli.Main(loopback.Context(c.t), []string{"doctor", "--cluster", c.file}, strings.NewReader(""), &out, io.Discard)
		return strings.Contains(out.String(), "lose now") && strings.Contains(out.String(), want) && strings.Contains(out.String(), "payments of acme") == (want != "")
	})
}

// testRebook restores again in the middle of the work.
func testRebook(t *testing.T, d undoneDay) {
	first, late, winner := d.restore(t, "prod-2", "--time", d.before), d.wallets[anna], d.wallets[boris]
	d.checkLists(t, first)
	c := startCluster(t, first.dir)
	returnedMinor := max(-d.wonMinor, 0) // what the undone rounds had cost was never paid out
	c.wantFailure(cli.ExitFailed, "is reserved", "wallet", "withdraw", winner, "--transaction=again", fmt.Sprint("--amount=", returnedMinor+1), "--reason=test", "--approver=ben")
	if w := c.show(winner).GetWallet(); w.GetReservedMinor() != -first.Undone.Payments[0].AmountMinor || len(w.GetFreeRounds()) != 0 {
		t.Errorf("the payout must be reserved, and the grant cancelled: %v", w)
	}
	c.awaitOutstanding("undone payments (7)")
	c.rebook(first.Undone.Payments[0])
	before := c.divideTime(winner)
	c.rebook(first.Undone.Payments[1])
	c.run("backup", "now")
	c.stop()

	second := d.restore(t, "prod-3", "--cluster-id", "prod-2", "--time", before)
	if !slices.Equal(second.Undone.Payments, first.Undone.Payments[1:]) {
		t.Fatalf("the second restore lists %+v, and the first %+v", second.Undone.Payments, first.Undone.Payments)
	}
	c = startCluster(t, second.dir)
	c.wantFailure(cli.ExitVerdict, "A restore has undone it", "wallet", "transaction", late, "twice")
	c.wantFailure(cli.ExitFailed, "key_reused", "wallet", "deposit", late, "--transaction=twice", "--amount=50001", "--reason=test")
	c.wantFailure(cli.ExitFailed, "player_blocked", "wallet", "deposit", late, "--transaction=new", "--amount=50000", "--reason=test")
	c.wantFailure(cli.ExitFailed, "second_approver_required", "wallet", "correct", late, "--transaction=new", "--amount=1", "--reason=test")
	for _, p := range second.Undone.Payments {
		c.rebook(p)
	}
	c.walletCommand("correct %s --transaction=undone-rounds --amount=%d --approver=ben", winner, d.wonMinor)
	for id, wantMinor := range map[string]int64{late: 50_000 - 2000 - 300 - 40, winner: 0} {
		if got := c.show(id).GetWallet(); got.GetBalanceMinor() != wantMinor || got.GetDebtMinor() != 0 {
			t.Errorf("got %v, want a balance of %d", got, wantMinor)
		}
	}
	line := must(c.GetStatement(t.Context(), &edgereelv1.GetStatementRequest{Wallet: late, NewestFirst: true, Limit: 1}))(t).GetLines()[0]
	if line.GetKind() != "correction" || line.GetAmountMinor() != -40 || line.GetTransactionId() != "fee" || line.GetPerson() != "ben" {
		t.Errorf("the statement ends with %v", line)
	}
	if log := c.run("cluster", "audit-log", "--operator", "acme", "--action", "Correct", "--json"); !strings.Contains(log, "undone-rounds") {
		t.Errorf("the audit log lacks the correction: %s", log)
	}
	c.awaitOutstanding("")
	c.run("ledger", "verify")

	live := playWholeRound(t, c.sitDown(carla, c.funded(carla))).GetRound()
	c.awaitSeed(d.settled, true)
	c.verifyRound(0, d.settled)
	c.checkProofsAfterRestore(d)
	if c.seedOf(live) != "" {
		t.Error("the seed of a live session is revealed")
	}
}

// The first restore has gone back too far, and has served before the same backup is restored again.
func testPaymentsOfASuccessor(t *testing.T, d undoneDay) {
	first, late := d.restore(t, "prod-2", "--time", d.before), d.wallets[anna]
	c := startCluster(t, first.dir)
	c.run("wallet", "rebook", filepath.Join(first.dir, restore.UndoneCashFile))
	c.walletCommand("correct %s --transaction=refund --amount=-47000 --approver=ben", late)
	for i := range 3 * segmentRecords { // the payment is in a sealed segment
		c.deposit(c.open(carla, "eu"), fmt.Sprint(i), 1)
	}
	c.run("backup", "now")
	c.stop()

	second := d.restore(t, "prod-3", "--cluster-id", "prod")
	if list := second.Undone.Payments; len(list) != 1 || list[0].TransactionID != "refund" || list[0].Epoch != first.Restored.Epoch || len(second.Backup.Unread) != 0 {
		t.Fatalf("the undone payments are %+v, and %q is unread", list, second.Backup.Unread)
	}
	c = startCluster(t, second.dir)
	if w := c.show(late).GetWallet(); w.GetBalanceMinor() != 47_660 || w.GetReservedMinor() != 47_000 {
		t.Errorf("the successor's payout must be reserved: %v", w)
	}
	c.run("wallet", "rebook", filepath.Join(second.dir, restore.UndoneCashFile))
	if w := c.show(late).GetWallet(); w.GetBalanceMinor() != 660 || w.GetReservedMinor() != 0 {
		t.Errorf("after the payout is repeated: %v", w)
	}
	c.run("ledger", "verify")
}

func testRebookFile(t *testing.T, d undoneDay) {
	dir := d.restore(t, "prod-2", "--time", d.before).dir
	c, original := startCluster(t, dir), string(must(os.ReadFile(filepath.Join(dir, restore.UndoneCashFile)))(t))
	saved := func(edits ...string) string {
		lines := strings.Split(strings.NewReplacer(edits...).Replace(original), "\n")
		slices.Reverse(lines[1:])
		path := filepath.Join(t.TempDir(), "saved.csv")
		check(t, os.WriteFile(path, []byte("\ufeff"+strings.ReplaceAll(strings.Join(lines, "\r\n"), ",", ";")), 0o600))
		return path
	}
	want := func(text string, args ...string) {
		t.Helper()
		if out := c.run(append([]string{"wallet", "rebook"}, args...)...); !strings.Contains(out, text) {
			t.Errorf("want %q in %s", text, out)
		}
	}
	c.wantFailure(cli.ExitFailed, `no undone payment "1E+15"`, "wallet", "rebook", saved(",fee,", ",1E+15,"))
	c.wantFailure(cli.ExitFailed, "no row belongs to acme", "wallet", "rebook", saved("acme", "other"))
	want("7 to book", saved(), "--dry-run")
	c.walletCommand("reverse %s --transaction=cancel --original=payout --approver=ben", d.wallets[boris])
	c.wantFailure(cli.ExitFailed, "key_reused", "wallet", "rebook", saved(",50000,", ",500,"))
	want("5 booked, 0 already booked, 1 cancelled.\nThe rows of other operators (1)", saved("acme,correction", "other,correction"))
	want("1 booked, 5 already booked, 1 cancelled", saved())
	want("0 booked, 6 already booked, 1 cancelled", saved())
	if got := c.show(d.wallets[anna]).GetWallet(); got.GetBalanceMinor() != 50_000-2000-300-40 || got.GetDebtMinor() != 0 {
		t.Errorf("the wallet is %v", got)
	}
}

// checkProofsAfterRestore expects that the restore has undone what the auditor saw.
func (c *cluster) checkProofsAfterRestore(d undoneDay) {
	c.t.Helper()
	report := runJSON[watch.Report](c.t, cli.ExitUnproved, "ledger", "watch", d.watched, "--cluster", c.file)
	if !slices.ContainsFunc(report.Shards, func(s watch.Shard) bool { return s.Status == watch.Undone && strings.HasSuffix(s.Origin, "/3") }) {
		c.t.Errorf("the auditor sees %+v", report)
	}
	proof := filepath.Join(c.t.TempDir(), "proof.json")
	check(c.t, os.WriteFile(proof, []byte(c.run("ledger", "export-round", d.settled, "--proof")), 0o600))
	run(c.t, 0, "round", "verify", "--module", cometSpins, "--record", proof, "--keys", filepath.Join(d.watched, watch.KeysFile))
}

const cometSpins = "../../../games/comet-spins/comet-spins.wasm"

func (c *cluster) funded(player string) string {
	c.t.Helper()
	id := c.open(player, "eu")
	c.deposit(id, "funds", 1000)
	return id
}

func (c *cluster) verifyRound(wantCode int, round string) {
	c.t.Helper()
	run(c.t, wantCode, "round", "verify", "--module", cometSpins, "--round", round, "--cluster", c.file)
}

func (c *cluster) seedOf(round string) string {
	c.t.Helper()
	return runJSON[struct{ Seed string }](c.t, 0, "ledger", "export-round", round, "--cluster", c.file).Seed
}

func (c *cluster) awaitSeed(round string, revealed bool) {
	c.t.Helper()
	poll.Schedule{Limit: patience.Limit, Interval: time.Second}.Until(c.t, "the seed", func() bool { return c.seedOf(round) != "" == revealed })
}

func testSeedsOfACopy(t *testing.T, d undoneDay) {
	dir := d.restore(t, "staging", "--as", "copy").dir
	c := startCluster(t, dir)
	c.wantFailure(cli.ExitUsage, "--yes", "round", "reveal", "--reason=curious")
	c.wantFailure(cli.ExitFailed, "test copy", "round", "reveal", "--reason=curious", "--yes")
	c.run("round", "reveal", "--reason=promoted", "--yes", "--promoted-copy")
	c.verifyRound(cli.ExitUnproved, d.settled) // the lineage still says that it is a copy
	run(t, 0, d.command("declare", "staging", "--as", "takeover", "--yes")...)
	c.stop()
	c = startCluster(t, dir) // every voter reads the lineage when it starts
	c.awaitSeed(d.settled, true)
	c.verifyRound(0, d.settled)
}

func testSeedsAfterTakeover(t *testing.T, d undoneDay) {
	c := startCluster(t, d.restore(t, "prod-2", "--as", "takeover").dir)
	c.awaitSeed(d.settled, true)
	c.verifyRound(0, d.settled)
	run(t, 0, d.command("declare", "prod", "--as", "takeover", "--allow-known-seeds", "--yes")...)
	c.awaitSeed(d.settled, false)
}
