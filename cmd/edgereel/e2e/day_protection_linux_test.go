package e2e

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// protectPlayers sets a loss limit below the stake and asks to remove it. It also excludes
// players who have no wallet. Each call is sent twice.
func (d *day) protectPlayers() {
	d.forEach(d.promoted, func(_ *client.Operator, a *account) error {
		op := d.support(a)
		for _, value := range []int64{1, 0, 0, 1} {
			_, limitErr := op.SetLimits(d.ctx, &edgereelv1.SetLimitsRequest{Wallet: a.wallet, Key: fmt.Sprint(value), Currency: a.currency, DailyLossMinor: &value})
			_, blockErr := op.BlockPlayer(d.ctx, &edgereelv1.BlockPlayerRequest{
				Player: "excluded-" + a.player, Key: fmt.Sprint(value), Person: "ann", Reason: "register", SelfExclusion: true,
			})
			if err := errors.Join(limitErr, blockErr); err != nil {
				return err
			}
		}
		session, err := d.sit(a)
		if err != nil {
			return err
		}
		if _, err := session.Play(d.ctx, client.Bet{Mode: "base", StakeMinor: dayStakeMinor, Action: 1}); client.CodeOf(err) != "loss_limit" {
			return errors.Join(errors.New("the loss limit did not refuse the round"), err)
		}
		_, err = session.Close(d.ctx)
		return err
	})
}

func (d *day) checkProtection() {
	unsigned := d.reach(d.voters...) // support needs no signature
	d.forEach(d.promoted, func(_ *client.Operator, a *account) error {
		op := unsigned.Operator(d.brands[a.brand].agent)
		found, readErr := op.GetWallet(d.ctx, a.wallet, false)
		listed, listErr := op.ListBlocks(d.ctx, "excluded-"+a.player)
		if l := found.GetWallet().GetLimits(); len(l) != 1 || l[0].GetValue() != 1 || l[0].GetPendingAtMs() == 0 || len(listed.GetBlocks()) != 2 {
			return errors.Join(fmt.Errorf("the limits are %v and the blocks {%v}", l, listed), readErr, listErr)
		}
		return nil
	})
	d.checkChangedID(d.promoted[0])
}

// checkChangedID has support look up a player's id as a spreadsheet may have changed it.
func (d *day) checkChangedID(a *account) {
	req := &edgereelv1.MatchPlayersRequest{Players: []string{strings.ToUpper(a.player)}, ListId: rand.Text()}
	d.await("the comparison of a list", func() error {
		res, err := d.support(a).MatchPlayers(d.ctx, req)
		if err == nil && !slices.Contains(res.GetMatches()[0].GetSimilar(), a.player) {
			d.t.Fatalf("the list %q matches {%v}", req.GetPlayers(), res)
		}
		return err
	})
}
