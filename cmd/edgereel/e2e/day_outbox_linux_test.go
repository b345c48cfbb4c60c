package e2e

import (
	"bytes"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// The functions in this file do nothing if the day has no seamless brand.

// leaveWinPending plays until a win is stuck in the outbox, and returns the shard time after it.
func (d *day) leaveWinPending() (atMS int64) {
	c := d.casino
	if c == nil {
		return 0
	}
	d.awaitCasinoBalances(c.owed)
	c.refusing.Store(true)
	session, err := d.sit(c.owed)
	d.must(err)
	for lostAll := true; lostAll; {
		beforeMinor := c.owed.netMinor.Load()
		d.must((&dayPlayer{account: c.owed}).playRound(d.ctx, session.Play))
		lostAll = c.owed.netMinor.Load() == beforeMinor-dayStakeMinor
	}
	closed, err := session.Close(d.ctx)
	d.must(err)
	d.expectOwedWin("pending")
	return closed.GetPosition().GetShardTimeMs()
}

func (d *day) expectOwedWin(status string) {
	d.t.Helper()
	a := d.casino.owed
	list, err := d.clerk(a).ListOutbox(d.ctx, &edgereelv1.ListOutboxRequest{Status: status})
	d.must(err)
	if !slices.ContainsFunc(list.GetItems(), func(item *edgereelv1.OutboxItem) bool {
		return item.GetWallet() == a.wallet && item.GetKind() == "win" && item.GetAmountMinor() > 0
	}) {
		d.t.Fatalf("%s: wallet %s has no win with the status %s in {%v}", d.act, a.wallet, status, list)
	}
}

// watchCasino puts a pending win into the backup. The returned function checks that only the
// voters have called the casino since, and lets them deliver the win.
func (d *day) watchCasino() (check func()) {
	c := d.casino
	if c == nil {
		return func() {}
	}
	d.leaveWinPending()
	d.ok(d.run("backup", "now"))
	var pids []int
	for _, node := range d.voters {
		pids = append(pids, d.hand[node].cmd.Process.Pid)
	}
	c.fromVoters.Store(0)
	c.voterPIDs.Store(&pids)
	return func() {
		d.awaitPlay() // the voters' calls show that a caller can be identified
		c.voterPIDs.Store(nil)
		if voters, strangers := c.fromVoters.Load(), c.fromStrangers.Load(); voters == 0 || strangers != 0 {
			d.t.Errorf("%s: the casino got %d requests from the voters and %d from other processes", d.act, voters, strangers)
		}
		d.expectOwedWin("pending")
		c.refusing.Store(false)
	}
}

// reconnectCasino gives restored voters the casino's address, which their plan does not have.
// From then on, only the hold keeps them from calling it.
func (d *day) reconnectCasino() {
	c := d.casino
	if c == nil {
		return
	}
	for _, node := range d.voters {
		if config := readFile(d.t, d.path(node, "node.yaml")); bytes.Contains(config, []byte("seamless_wallets")) {
			d.t.Errorf("%s: %s has inherited the casino's wallet:\n%s", d.act, node, config)
		}
		d.connectCasino(node)
	}
	c.refusing.Store(false)
	c.requestsAtRestore = c.requests.Load()
}

// resumeOutbox checks that a restored cluster holds the pending win and takes no bet until an
// administrator resumes the outbox.
func (d *day) resumeOutbox() {
	c := d.casino
	if c == nil {
		return
	}
	d.issueSeamlessTokens()
	session, err := d.sit(c.promoted)
	d.must(err)
	if _, err := session.Play(d.ctx, client.Bet{Mode: "base", StakeMinor: dayStakeMinor}); client.CodeOf(err) != client.CodeCasinoUnavailable {
		d.t.Fatalf("%s: a bet while the outbox is held returned %v", d.act, err)
	}
	_, err = session.Close(d.ctx)
	d.must(err)
	d.expectOwedWin("held")
	if sent := c.requests.Load() - c.requestsAtRestore; sent != 0 {
		d.t.Errorf("%s: the casino got %d requests while the outbox was held", d.act, sent)
	}
	d.setSeamlessBrand(&edgereelv1.SetBrandRequest{ResumeOutbox: true, Reason: "restored"})
	d.awaitCasinoBalances(c.owed)
}

// refundSeamlessRound resolves the round that the disaster froze. The second restore brings it
// back, and the casino must not refund it twice.
func (d *day) refundSeamlessRound() {
	if c := d.casino; c != nil {
		d.refundOpenRound(c.inBonus)
		c.roundOpen = false
		d.reconcileCasino()
	}
}
