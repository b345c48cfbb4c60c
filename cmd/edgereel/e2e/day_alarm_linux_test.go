package e2e

import (
	"errors"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// exploitGame releases a game with a back door, which one player uses until the mode is suspended.
func (d *day) exploitGame() {
	studio := d.loginStudio()
	d.releaseBackDoor("--cluster", studio, "--studio", "edgereel", "--key", "studio.key")
	d.atBackDoor(d.exploiters[:1], func(s *backDoorSession) error { return s.exploit(d.ctx, "base") })
	d.ok(d.runAny("studio", "check", backDoorRelease, "--cluster", studio, "--rounds", "1e4"))
	d.expectAudit(": mode suspended")
	d.checkSuspended()
}

func (d *day) checkSuspended() {
	for _, node := range d.members() {
		found, err := d.signingClient(nil, node).Studio(d.file.OperatorToken).Release(d.ctx, "back-door", "1.0.0")
		if alarms := found.GetRelease().GetAlarms(); err != nil || len(alarms) != 1 || !alarms[0].GetSuspended() {
			d.t.Errorf("%s: %s reports the alarms %v: %v", d.act, node, alarms, err)
		}
	}
	d.atBackDoor(d.exploiters, func(s *backDoorSession) error { return s.expectSuspended(d.ctx) })
}

func (d *day) atBackDoor(accounts []*account, play func(*backDoorSession) error) {
	d.forEach(accounts, func(_ *client.Operator, a *account) error {
		token, err := d.clerk(a).IssuePlayerToken(d.ctx, &edgereelv1.IssuePlayerTokenRequest{Player: a.player, Wallet: a.wallet, TtlSeconds: 3600})
		if err != nil {
			return err
		}
		s, err := openBackDoor(d.ctx, d.office.Player(token.GetToken(), a.wallet))
		if err != nil {
			return err
		}
		err = play(s)
		a.netMinor.Add(s.netMinor)
		_, closeErr := s.player.CloseSession(d.ctx, s.id)
		return errors.Join(err, closeErr)
	})
}
