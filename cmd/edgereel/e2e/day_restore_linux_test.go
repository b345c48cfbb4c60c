package e2e

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// moveToRestoredCluster destroys the cluster after a complete backup, and continues the
// day on a restored one. The history continues too, so the restore may lose nothing.
func (d *day) moveToRestoredCluster() {
	d.stopPlayers()
	d.finishSeamlessRound() // the restore would discard its seed, which the audit needs
	d.leaveWinPending()
	d.ok(d.run("backup", "now"))
	d.killNodes()
	d.checkStoredAreas()
	d.restore()
	d.configureVoters()
	d.startRestored(d.recorder.Observe)
	d.addEdge()
	d.reconcile()
	d.startPlayers()
	d.openSeamlessRound()
	d.ok(d.run("backup", "now"))
}

func (d *day) restoreLatest(last *disaster) {
	d.restore()
	d.startRestored(nil)
	d.checkAcknowledged(last)
	last.overpaid.netMinor.Add(dayMistakeMinor)
	d.checkRestored(last, last.quiet)
	last.overpaid.netMinor.Add(-dayMistakeMinor)
}

func (d *day) restoreBeforeMistake(last *disaster) {
	d.restore("--time", time.UnixMilli(last.mistake.GetShardTimeMs()-1).Format(time.RFC3339Nano))
	d.startRestored(nil)
	d.rebook(last)
	d.checkRestored(last, last.quiet[:400])
}

// restore deletes the stopped cluster's disks, its archive and the administrators' directory.
// It then builds a cluster on new addresses from the backup, its key and a plan.
func (d *day) restore(flags ...string) {
	for _, disk := range d.disks {
		disk.unmount()
	}
	for _, forwarder := range d.forwarders {
		forwarder.Close()
	}
	clear(d.disks)
	d.must(errors.Join(os.RemoveAll(d.dir), os.RemoveAll(d.archiveDir())))
	d.formerTokens, d.revokedTokens = slices.Concat(d.formerTokens, d.revokedTokens, []string{d.file.OperatorToken}), nil

	d.restores++
	cluster := fmt.Sprint("prod-", d.restores+1)
	d.act = "restore as " + cluster
	d.writePlan(cluster, "")
	d.ok(d.runAny(slices.Concat([]string{"backup", "restore", "--cluster-id", d.backupOf, "--plan", "plan.yaml", "--out", cluster, "--as", "takeover", "--wait=0s", "--yes"}, d.backupFlags, flags)...))
	d.reconnectCasino()
}

// startRestored starts the restored voters and hands out new tokens.
func (d *day) startRestored(observe func(client.Call)) {
	d.startVoters()
	if d.done.has("analytics") {
		d.restartAnalytics(syscall.SIGTERM)
	}
	d.issueBrandTokens()
	d.issueStaffTokens()
	d.office = d.signingClient(observe, d.voters...)
	d.resumeOutbox()
	d.resumeJackpots()
}

// checkAcknowledged looks for the chain hash of every operation from the last seconds.
// A hash also proves everything before it on its shard.
func (d *day) checkAcknowledged(last *disaster) {
	auditor := d.caller(d.voters[0], d.file.OperatorToken)
	required, lost, oldestLost := map[uint32]int{}, 0, time.Duration(0)
	for _, ack := range last.acknowledged {
		p, age := ack.position, last.at.Sub(ack.at)
		hash, err := auditor.HashAt(d.ctx, p.GetShard(), p.GetShardSeq())
		switch found := err == nil && hash == p.GetShardHash(); {
		case age > dayBackupLag && !found:
			d.t.Fatalf("{%v} was acknowledged %s before the disaster and is missing: %v", p, age, err)
		case age > dayBackupLag:
			required[p.GetShard()]++
		case !found:
			lost, oldestLost = lost+1, max(oldestLost, age)
		}
	}
	if len(required) != d.shards {
		d.t.Errorf("the load was too short to test every shard: %v", required)
	}
	d.t.Logf("the restore lost %d of the last %d operations, the oldest from %s before the disaster", lost, len(last.acknowledged), oldestLost.Round(time.Millisecond))
}

// checkRestored checks the wallets and the protections of a restored cluster, and stops it.
func (d *day) checkRestored(last *disaster, accounts []*account) {
	if _, err := d.sit(last.excluded); client.CodeOf(err) != "player_blocked" {
		d.t.Errorf("%s: a self-excluded player's session returned %v", d.act, err)
	}
	d.checkRevocations()
	if d.done.has("brand") {
		d.checkAddedBrandIsEnforced()
	}
	d.refundOpenRound(last.inBonus)
	d.refundSeamlessRound()
	d.forEach(append([]*account{last.inBonus}, accounts...), func(op *client.Operator, a *account) error {
		res, err := op.OpenWallet(d.ctx, &edgereelv1.OpenWalletRequest{Player: a.player, Currency: a.currency, HomeRegion: a.region})
		if w := res.GetWallet(); err == nil && (w.GetWallet() != a.wallet || w.GetBalanceMinor()-w.GetDebtMinor() != a.netMinor.Load() || w.GetHeldMinor() != 0) {
			return fmt.Errorf("the books have %d, but the player's name leads to {%v}", a.netMinor.Load(), w)
		}
		return err
	})
	d.checkEarlierActs()

	session, err := d.sit(last.inBonus)
	d.must(err)
	d.must((&dayPlayer{account: &account{}}).playRound(d.ctx, session.Play)) // the next restore forgets this round
	var v verdict
	if d.ask(&v, "ledger", "verify", "--module", releaseFile(d.t, newVersion, ".wasm")); !v.OK || len(v.Shards) != d.shards {
		d.t.Errorf("%s: ledger verify reports %+v", d.act, v)
	}
	d.checkSinks(v)
	d.killNodes()
}

// refundOpenRound has the brand's two staff members resolve the round that the restore froze.
func (d *day) refundOpenRound(a *account) {
	open, err := d.clerk(a).ListOpenRounds(d.ctx, &edgereelv1.ListOpenRoundsRequest{})
	d.must(err)
	i := slices.IndexFunc(open.GetRounds(), func(r *edgereelv1.OpenRound) bool { return r.GetWallet() == a.wallet })
	if i < 0 {
		d.t.Fatalf("%s: the open round of wallet %s is not in {%v}", d.act, a.wallet, open)
	}
	round := open.GetRounds()[i]
	req := &edgereelv1.ResolveRoundRequest{
		Wallet: a.wallet, Session: round.GetSession(), Round: round.GetRound().GetRound(), Resolution: edgereelv1.Resolution_RESOLUTION_REFUND, Reason: "restored",
	}
	first, firstErr := d.clerk(a).ResolveRound(d.ctx, req)
	second, secondErr := d.office.Operator(d.brands[a.brand].approver).ResolveRound(d.ctx, req)
	if err := errors.Join(firstErr, secondErr); err != nil || first.GetResolved() || !second.GetResolved() {
		d.t.Fatalf("%s: the approvals returned {%v} and {%v}: %v", d.act, first, second, err)
	}
}
