package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/edgereel/edgereel/client"
)

func (d *day) finalAudit() {
	d.checkEarlierActs()
	d.stopPlayers()
	d.finishSeamlessRound()
	d.reconcile()
	d.verifyLedger()
}

// reconcile compares every wallet with its account, and checks that there are no others.
func (d *day) reconcile() {
	var debtors atomic.Int64
	accounts := slices.DeleteFunc(slices.Concat(d.accounts, d.winners, d.areaAccounts), func(a *account) bool { return a.casinoToken != "" })
	d.forEach(accounts, func(op *client.Operator, a *account) error {
		res, err := op.GetWallet(d.ctx, a.wallet, false)
		if err != nil {
			return err
		}
		w, netMinor := res.GetWallet(), a.netMinor.Load()
		if w.GetBalanceMinor() != max(netMinor, 0) || w.GetDebtMinor() != max(-netMinor, 0) || w.GetHeldMinor() != 0 || w.GetCurrency() != a.currency {
			return fmt.Errorf("the books have %d %s, but the cluster has {%v}", netMinor, a.currency, w)
		}
		if netMinor < 0 {
			debtors.Add(1)
		}
		return nil
	})
	if d.done.has("chargebacks") && debtors.Load() == 0 {
		d.t.Error("no chargeback left a debt")
	}
	// The first replicas of all shards together must have every wallet, and so must the second and the third.
	var wallets [3]int
	voters := d.votersByGroup()
	for _, node := range d.voters {
		heads, err := d.caller(node, d.file.OperatorToken).GetShards(d.ctx)
		d.must(err)
		for _, head := range heads.GetShards() {
			replica := slices.Index(voters[head.GetShard()], node)
			if replica < 0 {
				d.t.Fatalf("%s has shard %d, whose voters are %v", node, head.GetShard(), voters[head.GetShard()])
			}
			wallets[replica] += int(head.GetWallets())
		}
	}
	if want := len(accounts) + len(d.seamlessAccounts()) + len(d.erased); wallets != [3]int{want, want, want} {
		d.t.Errorf("the replicas have %v wallets, want %d each; their voters are %v", wallets, want, voters)
	}
	d.t.Logf("%d wallets match the books, %d of them in debt", len(accounts), debtors.Load())
	d.reconcileCasino()
	d.reconcileExport()
}

// verifyLedger checks all replicas, and the archive, against the day's history and
// the analytics sinks.
func (d *day) verifyLedger() {
	d.closeHistory()
	var v verdict
	unitModule, _ := writeUnitGame(d.t)
	d.ask(&v, "ledger", "verify", "--history", "history.jsonl", "--exclusive", "--module", releaseFile(d.t, newVersion, ".wasm"), "--module", unitModule, "--module", d.backDoorFile(".wasm"))
	steps, deposits := int(d.steps.distinct.Load()), int(d.deposits.distinct.Load())
	if !v.OK || len(v.Shards) != d.shards || v.Acknowledged < steps+deposits || v.Replayed != steps || v.Unrevealed != 0 {
		d.t.Errorf("after %d steps and %d deposits, ledger verify reports %+v", steps, deposits, v)
	}
	for _, s := range v.Shards {
		if s.Replicas != len(founders) || !s.HashEqual || s.SumMinor != 0 {
			d.t.Errorf("ledger verify reports shard %+v", s)
		}
	}
	d.t.Logf("ledger verify confirmed %d operations, including %d game steps; %d steps were retried", v.Acknowledged, steps, d.steps.retries.Load())
	d.checkSinks(v)
}

// checkDoctor expects one complaint about each node, because doctor wants 1 GiB free and
// the disks are smaller than that. Once they are enlarged, it must find nothing.
func (d *day) checkDoctor() {
	d.await("doctor to report only the small disks", func() error { return d.expectFullDisks(d.members()) })
	d.enlargeDisks()
	d.await("doctor to report no disk", func() error { return d.expectFullDisks(nil) })
}

func (d *day) expectFullDisks(nodes []string) error {
	type finding struct{ Check string }
	var report struct {
		OK       bool
		Findings []finding
	}
	r := d.run("doctor", "--json")
	err := json.Unmarshal([]byte(r.stdout), &report)
	var want []finding
	for _, node := range nodes {
		want = append(want, finding{"disk of " + node})
	}
	if d.done.has("overpay") {
		want = append(want, finding{"RTP of " + backDoorRelease})
	}
	healthy := len(want) == 0
	if d.done.has("halt") { // a warning
		want = append(want, finding{"game " + dayHaltedGame})
	}
	expected := err == nil && report.OK == healthy && report.OK == (r.code == 0) && len(report.Findings) == len(want)
	for _, f := range want {
		expected = expected && slices.Contains(report.Findings, f)
	}
	if !expected {
		return fmt.Errorf("exit code %d\n%s%s", r.code, r.stdout, r.stderr)
	}
	return nil
}
