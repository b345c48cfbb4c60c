package e2e

import (
	"fmt"
	"math/big"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/testkit/unitgame"
)

// playOddStakes releases a game with a unit stake, and leaves a fraction in each wallet that plays it.
func (d *day) playOddStakes() {
	module, sheet := writeUnitGame(d.t)
	d.ok(d.runAny("studio", "push", module, "--par", sheet, "--cluster", d.loginStudio(), "--studio", "edgereel", "--key", "studio.key", "--rounds", checkRounds))
	for _, step := range [][]string{{"approve"}, {"canary", "--share", "50%", "--wait"}, {"promote", "--wait"}} {
		d.studio(append(step, unitgame.ID+"@1.0.0", "--person", "approver", "--reason", "new game")...)
	}
	d.forEach(d.carrying, func(_ *client.Operator, a *account) error {
		token, err := d.clerk(a).IssuePlayerToken(d.ctx, &edgereelv1.IssuePlayerTokenRequest{Player: a.player, Wallet: a.wallet, TtlSeconds: 3600})
		if err != nil {
			return err
		}
		net, _, err := buyOddBonus(d.ctx, d.office.Player(token.GetToken(), a.wallet))
		if err != nil {
			return err
		}
		wholeMinor := new(big.Int).Div(net.Num(), net.Denom()).Int64()
		a.netMinor.Add(wholeMinor)
		a.carry = net.Sub(net, big.NewRat(wholeMinor, 1))
		return nil
	})
	d.checkCarries()
}

func (d *day) checkCarries() {
	d.forEach(d.carrying, func(op *client.Operator, a *account) error {
		res, err := op.GetWallet(d.ctx, a.wallet, false)
		if got := gamelogic.ExactAmount(0, res.GetWallet().GetCarryFraction()); err == nil && (got.Sign() == 0 || got.Cmp(a.carry) != 0) {
			return fmt.Errorf("the wallet carries %s, want %s", got, a.carry)
		}
		return err
	})
}
