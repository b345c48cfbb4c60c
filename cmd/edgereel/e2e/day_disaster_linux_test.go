package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/servers"
)

const (
	// dayBackupLag is the age from which an acknowledged operation must be in the backup.
	dayBackupLag    = 10 * time.Second
	dayMistakeID    = "mistaken-credit"
	dayMistakeMinor = 99_000_000
)

// enableBackup restarts each voter with a backup target. The history so far, including
// the archive, is uploaded in the background.
func (d *day) enableBackup() {
	target := config.Target{URL: d.t.TempDir()}
	d.backupFlags = []string{"--identity", "backup.key"}
	if d.script.s3 {
		target = servers.Start(d.t)
		d.backupFlags = append(d.backupFlags, "--endpoint", target.Endpoint, "--credentials-file", target.CredentialsFile)
	}
	d.backupFlags = append(d.backupFlags, "--target", target.URL)
	settings, err := json.Marshal(map[string]any{"target": target, "recipients": []string{d.ok(d.runAny("backup", "keygen", "--out", "backup.key"))}})
	d.must(err)
	d.addedSettings = append(d.addedSettings, dayGamesSetting, "backup: "+string(settings))
	for _, node := range d.voters {
		d.configure(node, d.addedSettings...)
		d.restartNode(node, syscall.SIGTERM)
	}
	d.ok(d.run("backup", "now"))
}

func (d *day) drill() {
	checkCasino := d.watchCasino()
	d.t.Log(d.ok(d.runAny(append([]string{"backup", "drill", "--cluster-id", d.backupOf}, d.backupFlags...)...)))
	checkCasino()
}

// acknowledgement is the response to one operation, and the time when it arrived.
type acknowledgement struct {
	position *edgereelv1.Position
	at       time.Time
}

// disaster is what the brands know about the last minute of the cluster.
type disaster struct {
	inBonus, overpaid, excluded *account
	// quiet lists the accounts without load and without an open round.
	quiet []*account
	// mistake is the position of the deposit that overpaid one account.
	mistake      *edgereelv1.Position
	acknowledged []acknowledgement
	at           time.Time
}

// loseEverything destroys all nodes, their disks, the archive and the administrators'
// directory under load, and restores the cluster twice. Then the old hosts turn out to have survived.
func (d *day) loseEverything() {
	d.office = d.signingClient(nil, d.voters...)
	last := &disaster{inBonus: d.accounts[360], overpaid: d.accounts[361], excluded: d.accounts[380]}
	last.quiet = d.accountsWhere(func(a *account) bool { return !a.playing && a != last.inBonus })
	openedMS := max(d.leaveRoundOpen(last.inBonus).GetShardTimeMs(), d.openSeamlessRound(), d.leaveWinPending())

	// Shards' clocks differ slightly, and the deposit must have a later time than the rounds.
	a := last.overpaid
	d.awaitClockAfter(a, openedMS)
	res, err := d.clerk(a).Deposit(d.ctx, &edgereelv1.DepositRequest{Wallet: a.wallet, TransactionId: dayMistakeID, AmountMinor: dayMistakeMinor, Currency: a.currency})
	d.must(err)
	last.mistake = res.GetPosition()
	d.payAfterMistake(last)
	_, err = d.clerk(last.excluded).BlockPlayer(d.ctx, &edgereelv1.BlockPlayerRequest{Player: last.excluded.player, Key: "exclusion", Reason: "self-exclusion", SelfExclusion: true})
	d.must(err)

	last.acknowledged = d.underLoad(func() {
		wait.For(d.ctx, dayBackupLag+3*time.Second) // the duration of the load
		last.at = time.Now()
		d.killNodes()
	})
	bootOldHosts := d.keepOldHosts(last.excluded)
	d.voters = slices.Clone(founders)
	d.restoreLatest(last)
	d.restoreBeforeMistake(last)
	bootOldHosts()
}

func (d *day) awaitClockAfter(a *account, atMS int64) {
	d.await("the clock of the wallet's shard", func() error {
		res, err := d.clerk(a).GetWallet(d.ctx, a.wallet, false)
		if nowMS := res.GetPosition().GetShardTimeMs(); err == nil && nowMS <= atMS {
			return fmt.Errorf("it is %d ms behind", atMS-nowMS)
		}
		return err
	})
}

func (d *day) sit(a *account) (*client.Session, error) {
	token, err := d.clerk(a).IssuePlayerToken(d.ctx, &edgereelv1.IssuePlayerTokenRequest{Player: a.player, Wallet: a.wallet, TtlSeconds: 3600, CasinoToken: a.casinoToken})
	if err != nil {
		return nil, err
	}
	return d.office.Player(token.GetToken(), a.wallet).Sit(d.ctx, releasedGame, "last minute")
}

// leaveRoundOpen plays until a round stays open. The books omit that round, because it
// will be refunded.
func (d *day) leaveRoundOpen(a *account) *edgereelv1.Position {
	session, err := d.sit(a)
	d.must(err)
	for {
		step, err := session.Play(d.ctx, client.Bet{Mode: "base", StakeMinor: dayStakeMinor, Action: 1})
		d.must(err)
		if step.GetRoundOpen() {
			return step.GetPosition()
		}
		a.netMinor.Add(step.GetWinMinor() - dayStakeMinor)
	}
}

// underLoad lets the day's players spin and deposit until event returns.
func (d *day) underLoad(event func()) []acknowledgement {
	ctx, stop := context.WithCancel(d.ctx)
	defer stop()
	var players sync.WaitGroup
	byPlayer := make([][]acknowledgement, len(d.inPlay()))
	for i, a := range d.inPlay() {
		session, err := d.sit(a)
		d.must(err)
		players.Go(func() {
			note := func(res interface{ GetPosition() *edgereelv1.Position }, err error) {
				if err == nil {
					byPlayer[i] = append(byPlayer[i], acknowledgement{res.GetPosition(), time.Now()})
				} else if ctx.Err() == nil {
					d.abort(fmt.Errorf("player %d: %w", i, err))
				}
			}
			for n, open := 0, false; wait.For(ctx, 4*dayRoundPause); n++ {
				bet := client.Bet{Action: 1}
				if !open {
					bet.Mode, bet.StakeMinor = "base", dayStakeMinor
				}
				step, err := session.Play(ctx, bet)
				note(step, err)
				open = step.GetRoundOpen()
				id := fmt.Sprint("late-", n)
				a.lastPayments = append(a.lastPayments, dayPayment{kind: "deposit", id: id, changeMinor: 1})
				note(d.clerk(a).Deposit(ctx, &edgereelv1.DepositRequest{Wallet: a.wallet, TransactionId: id, AmountMinor: 1, Currency: a.currency}))
			}
		})
	}
	event()
	stop()
	players.Wait()
	d.must(context.Cause(d.ctx))
	return slices.Concat(byPlayer...)
}
