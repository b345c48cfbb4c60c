package leader_test

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

func served[R proto.Message](t *testing.T, b *bench, req proto.Message) R {
	t.Helper()
	res, err := serve[R](b, req, "")
	if err != nil {
		t.Fatalf("%v: %v", req, err)
	}
	return res
}

func TestLookUpTransaction_PaymentsKeepTheirAmount(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	b.backOffice()
	b.Advance(t, 130*24*time.Hour) // the deposit "fund-1" of 100,000 is now too old to reverse
	w := b.wallet.String()
	for i, test := range []struct {
		req                    proto.Message
		amountMinor, debtMinor int64
	}{
		{&edgereelv1.WithdrawRequest{Wallet: w, TransactionId: "0", AmountMinor: 60_000, Currency: "EUR"}, -60_000, 0},
		{&edgereelv1.ChargebackRequest{Wallet: w, TransactionId: "1", AmountMinor: 100_000, Currency: "EUR", OriginalTransactionId: "fund-1"}, -100_000, 60_000},
		{&edgereelv1.DepositRequest{Wallet: w, TransactionId: "2", AmountMinor: 25_000, Currency: "EUR"}, 25_000, 35_000},
		{&edgereelv1.ReverseRequest{Wallet: w, TransactionId: "3", OriginalTransactionId: "2"}, -25_000, 60_000},
		{&edgereelv1.ReverseRequest{Wallet: w, TransactionId: "4", OriginalTransactionId: "1"}, 100_000, 0},
	} {
		served[*edgereelv1.CashResponse](t, b, test.req)
		retry := served[*edgereelv1.CashResponse](t, b, test.req)
		line := served[*edgereelv1.LookUpTransactionResponse](t, b, &edgereelv1.LookUpTransactionRequest{Wallet: w, TransactionId: fmt.Sprint(i)}).GetTransaction()
		if !retry.GetRepeat() || line.GetAmountMinor() != test.amountMinor || line.GetDebtMinor() != test.debtMinor {
			t.Errorf("%v: retry {%v}, line {%v}", test.req, retry, line)
		}
	}
}

// winningRound leaves a round open that the game says has won 70 for a stake of 10.
func (b *bench) winningRound(t *testing.T, grantID string) {
	t.Helper()
	b.openGame(t, "comet-spins")
	req := wallet.PlayRequest{Wallet: b.wallet, Session: 1, Step: 1, Mode: "base", StakeMinor: 10, GrantID: grantID}
	var ev wallet.Evaluation
	b.View(func(s *wallet.Shard) { ev, _, _ = s.PreparePlay(req) })
	b.apply(t, &wallet.Play{PlayRequest: req, Basis: ev.Basis, WinMinor: 70, NextActions: 1, State: []byte{1}})
}

func (b *bench) grantRequest(game string) *edgereelv1.GrantFreeRoundsRequest {
	req := &edgereelv1.GrantFreeRoundsRequest{Wallet: b.wallet.String(), GrantId: "g", Games: []string{game}, StakeMinor: 10, Currency: "EUR", Rounds: 2, MaxWinMinor: 50}
	b.View(func(s *wallet.Shard) { req.ExpiresAtMs = s.Head().TimeMS + time.Hour.Milliseconds() })
	return req
}

func TestStatement_AddsUpToTheLoss(t *testing.T) {
	for _, test := range []struct {
		version                           uint8
		grantID                           string
		how                               wallet.Resolution
		lossMinor, freeMinor, cappedMinor int64
	}{
		{5, "", wallet.Refund, 0, 0, 0},
		{5, "", wallet.PayWinSoFar, -60, 0, 0},
		{6, "", wallet.Refund, 0, 0, 0},
		{6, "g", wallet.Refund, 0, 0, 0},
		{6, "g", wallet.PayWinSoFar, -50, 10, 20},
	} {
		b := newBenchAt(t, test.version, &counted{})
		if test.grantID != "" {
			served[*edgereelv1.GrantFreeRoundsResponse](t, b, b.grantRequest("comet-spins"))
		}
		b.winningRound(t, test.grantID)
		b.apply(t,
			&wallet.Withdraw{Cash: wallet.Cash{Operator: oneshard.Operator, Wallet: b.wallet, TransactionID: "out", AmountMinor: 30, Currency: "EUR"}},
			&wallet.Reverse{Operator: oneshard.Operator, Wallet: b.wallet, TransactionID: "debt", Original: "fund-1"},
			&wallet.NewEpoch{Cluster: "restored", Epoch: 9},
			&wallet.Resolve{Wallet: b.wallet, Round: 1, Approver: "ann", Resolution: test.how},
			&wallet.Resolve{Wallet: b.wallet, Round: 1, Approver: "ben", Resolution: test.how})
		b.backOffice()
		lines, _ := b.statement(t, &edgereelv1.GetStatementRequest{Wallet: b.wallet.String(), Limit: 1})
		var net, loss, free, capped int64
		for _, l := range lines {
			net += l.GetAmountMinor() - l.GetCostMinor() + l.GetPaidMinor()
			loss, free, capped = loss+l.GetCostMinor()-l.GetWinMinor(), free+l.GetFreeStakeMinor(), capped+l.GetCappedMinor()
			if net != l.GetBalanceMinor()-l.GetDebtMinor() || l.GetRound() != "" && l.GetGrantId() != test.grantID {
				t.Errorf("%+v: the amounts add up to %d at {%v}", test, net, l)
			}
		}
		if got := lines[len(lines)-1].GetResolution(); got != map[wallet.Resolution]string{wallet.Refund: "refund", wallet.PayWinSoFar: "pay_win_so_far"}[test.how] {
			t.Errorf("%+v: the resolution is %q", test, got)
		}
		if net != -30-loss || loss != test.lossMinor || free != test.freeMinor || capped != test.cappedMinor {
			t.Errorf("%+v: net %d, loss %d, free stakes %d, capped %d", test, net, loss, free, capped)
		}
	}
}

func TestFreeRounds_GrantPlayCancel(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	grant, w := b.grantRequest("harbor-lines"), b.wallet.String()
	grant.StakeMinor, grant.MaxWinMinor = 11, 0
	_, err := serve[*edgereelv1.GrantFreeRoundsResponse](b, grant, "")
	refused(t, err, edgereelv1.Effect_EFFECT_NOT_APPLIED, "bad_stake")
	grant.StakeMinor = 10
	served[*edgereelv1.GrantFreeRoundsResponse](t, b, grant)
	active := func() int {
		return len(served[*edgereelv1.GetWalletResponse](t, b, &edgereelv1.GetWalletRequest{Wallet: w}).GetWallet().GetFreeRounds())
	}

	spin := &edgereelv1.PlayRequest{Wallet: w, Session: b.openGame(t, "harbor-lines"), Step: 1, Mode: "base", StakeMinor: 10, GrantId: "g"}
	played := served[*edgereelv1.PlayResponse](t, b, spin)
	if played.GetBalanceMinor() != 100_000+played.GetWinMinor() || played.GetFreeRound().GetRoundsLeft() != 1 || active() != 1 {
		t.Errorf("played {%v}", played)
	}
	for _, repeat := range []bool{false, true} {
		res := served[*edgereelv1.CancelFreeRoundsResponse](t, b, &edgereelv1.CancelFreeRoundsRequest{Wallet: w, GrantId: "g"})
		if res.GetRoundsCancelled() != 1 || res.GetRepeat() != repeat {
			t.Errorf("cancelled {%v}", res)
		}
	}
	if !served[*edgereelv1.GrantFreeRoundsResponse](t, b, grant).GetRepeat() || !proto.Equal(served[*edgereelv1.PlayResponse](t, b, spin), played) || active() != 0 {
		t.Error("a retry after the cancellation did not return the original response")
	}
}
