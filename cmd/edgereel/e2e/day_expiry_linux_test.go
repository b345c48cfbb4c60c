package e2e

import (
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

const abandonedGame = "ember-vault"

func (d *day) setAbandonedAfter(a *account, term time.Duration) {
	_, err := d.clerk(a).SetBrand(d.ctx, &edgereelv1.SetBrandRequest{AbandonedAfterMs: new(term.Milliseconds()), Reason: "new terms"})
	d.must(err)
}

// abandonBonus has a player buy a feature on a second device and leave. The cluster plays it
// out, and the books keep its win through the later failovers and the restore.
func (d *day) abandonBonus() {
	a := d.accounts[0]
	token, err := d.clerk(a).IssuePlayerToken(d.ctx, &edgereelv1.IssuePlayerTokenRequest{Player: a.player, Wallet: a.wallet, TtlSeconds: 3600})
	d.must(err)
	player := d.office.Player(token.GetToken(), a.wallet)
	session, err := player.Sit(d.ctx, abandonedGame, "gone")
	d.must(err)
	buy := &edgereelv1.PlayRequest{Session: session.ID(), Step: 1, Mode: "buy", StakeMinor: 10, RequestId: "first click"}
	_, err = player.Play(d.ctx, buy)
	d.must(err)

	d.setAbandonedAfter(a, 15*time.Second)
	d.await("the sweep to end the session", func() error {
		found, err := player.GetWallet(d.ctx, false)
		for _, open := range found.GetWallet().GetSessions() {
			if open.GetGame() == abandonedGame {
				return fmt.Errorf("it is {%v}", open)
			}
		}
		return err
	})
	d.setAbandonedAfter(a, 0)

	step, err := player.Play(d.ctx, buy) // a retry
	d.must(err)
	a.netMinor.Add(-step.GetCostMinor())
	for step.GetRoundOpen() {
		step, err = player.LookUpStep(d.ctx, session.ID(), step.GetStep()+1)
		d.must(err)
		d.steps.add(a.wallet, fmt.Sprintf("%s/%d", session.ID(), step.GetStep()))
	}
	a.netMinor.Add(step.GetRoundWinMinor())
	buy.RequestId = "second click"
	if _, err := player.Play(d.ctx, buy); client.CodeOf(err) != "key_reused" {
		d.t.Errorf("another click on a played step returned %v", err)
	}
}
