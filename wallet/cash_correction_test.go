package wallet_test

import (
	"math"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestCorrection_Refusals(t *testing.T) {
	w, id := fundedWallet(t)
	valid := wallet.Correction{Cash: cash(id, "fix", -5)}
	valid.Actor, valid.Reason, valid.Approver = wallet.TokenActor(operator, "ann"), "a ticket", "bob"
	for _, c := range []struct {
		code   wallet.Code
		change func(*wallet.Correction)
	}{
		{wallet.CodeInvalid, func(o *wallet.Correction) { o.Reason = "" }},
		{wallet.CodeInvalid, func(o *wallet.Correction) { o.AmountMinor = 0 }},
		{wallet.CodeInvalid, func(o *wallet.Correction) { o.AmountMinor = math.MinInt64 }},
		{wallet.CodeInvalid, func(o *wallet.Correction) { o.AmountMinor = -math.MaxInt64 }},
		{wallet.CodeSecondApprover, func(o *wallet.Correction) { o.Approver = "" }},
		{wallet.CodeSecondApprover, func(o *wallet.Correction) { o.Approver = "ann" }},
		{wallet.CodeWrongCurrency, func(o *wallet.Correction) { o.Currency = "GBP" }},
		{wallet.CodeWrongOperator, func(o *wallet.Correction) { o.Operator = "strict" }},
	} {
		op := valid
		c.change(&op)
		w.refused(wallet.NotApplied, c.code, &op)
	}
	opposite := valid
	opposite.AmountMinor *= -1
	w.refused(wallet.NotApplied, wallet.CodeKeyReused, &valid, &opposite)
	newWorld(t).refused(wallet.NotAppliedRetryable, wallet.CodeUnsupportedVersion, &wallet.Activate{Version: 6}, &valid)
}
