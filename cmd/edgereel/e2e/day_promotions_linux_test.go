package e2e

import (
	"fmt"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

const (
	dayGrantID      = "spring"
	dayDisputeMinor = 1234
)

// runPromotion grants three free rounds, plays one, and cancels the others for one brand. Then
// each player disputes a deposit.
func (d *day) runPromotion() {
	expiresAtMS := time.Now().Add(24 * time.Hour).UnixMilli()
	d.forEach(d.promoted, func(op *client.Operator, a *account) error {
		if _, err := op.GrantFreeRounds(d.ctx, dayGrant(a, expiresAtMS)); err != nil {
			return err
		}
		if err := d.playFreeRound(a); err != nil {
			return err
		}
		if a.brand == 1 {
			if _, err := op.CancelFreeRounds(d.ctx, &edgereelv1.CancelFreeRoundsRequest{Wallet: a.wallet, GrantId: dayGrantID}); err != nil {
				return err
			}
		}
		if err := d.credit(op, a, "card", 5000); err != nil {
			return err
		}
		a.netMinor.Add(-dayDisputeMinor)
		return d.dispute(a, false)
	})
}

func dayGrant(a *account, expiresAtMS int64) *edgereelv1.GrantFreeRoundsRequest {
	return &edgereelv1.GrantFreeRoundsRequest{
		Player: a.player, Currency: a.currency, GrantId: dayGrantID, Games: []string{releasedGame}, StakeMinor: dayStakeMinor, Rounds: 3, ExpiresAtMs: expiresAtMS,
	}
}

func (d *day) playFreeRound(a *account) error {
	session, err := d.sit(a)
	if err != nil {
		return err
	}
	for bet := (client.Bet{Mode: "base", StakeMinor: dayStakeMinor, Action: 1, GrantID: dayGrantID}); ; bet = (client.Bet{Action: 1}) {
		step, err := session.Play(d.ctx, bet)
		if err != nil {
			return err
		}
		if a.netMinor.Add(step.GetWinMinor()); !step.GetRoundOpen() {
			_, err = session.Close(d.ctx)
			return err
		}
	}
}

func (d *day) dispute(a *account, retry bool) error {
	approval, err := d.approve(a, &edgereelv1.ApprovePaymentRequest{
		Chargeback: true, TransactionId: "dispute", OriginalTransactionId: "card", AmountMinor: dayDisputeMinor, Currency: a.currency,
	})
	if err != nil {
		return err
	}
	res, err := d.clerk(a).Chargeback(d.ctx, &edgereelv1.ChargebackRequest{
		Wallet: a.wallet, TransactionId: "dispute", OriginalTransactionId: "card", AmountMinor: dayDisputeMinor, Currency: a.currency, Approval: approval,
	})
	if err == nil && retry && !res.GetRepeat() {
		return fmt.Errorf("the chargeback returned {%v}", res)
	}
	return err
}

// retryPromotion checks that the grants and the idempotency keys have survived.
func (d *day) retryPromotion() {
	d.forEach(d.promoted, func(op *client.Operator, a *account) error {
		list, err := op.ListFreeRounds(d.ctx, &edgereelv1.ListFreeRoundsRequest{Wallet: a.wallet})
		if err != nil {
			return err
		}
		i := slices.IndexFunc(list.GetGrants(), func(g *edgereelv1.FreeRounds) bool {
			return g.GetRoundsPlayed() == 1 && g.GetState() == []string{"active", "cancelled"}[a.brand]
		})
		if i < 0 {
			return fmt.Errorf("the grants are {%v}", list)
		}
		res, err := op.GrantFreeRounds(d.ctx, dayGrant(a, list.GetGrants()[i].GetExpiresAtMs()))
		if err != nil {
			return err
		}
		if !res.GetRepeat() {
			return fmt.Errorf("the retry granted again: {%v}", res)
		}
		return d.dispute(a, true)
	})
}
