package sqlstore

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// dailyCorrections counts every payment that it could classify, including deposits and withdrawals.
// A comparison with dailyBalances thus finds a missing one even if the amounts cancel out.
var dailyCorrections = &totalsTable{
	name: "daily_corrections", keys: accountKeys, keyValues: accountValues, isEmpty: "transactions = 0",
	sums: "transactions, chargebacks_minor, manual_corrections_minor, reversed_deposits_minor, reversed_withdrawals_minor",
}

// addCorrection needs the result of findReversedKinds.
func (in increments) addCorrection(t *transaction) {
	s := sums{1}
	switch {
	case t.kind == "deposit", t.kind == "withdraw", t.amountMinor == 0:
	case t.kind == "chargeback", t.reversedKind == "chargeback":
		s[1] = t.amountMinor
	case t.kind == "correction":
		s[2] = t.amountMinor
	case t.reversedKind == "deposit":
		s[3] = t.amountMinor
	case t.reversedKind == "withdraw":
		s[4] = t.amountMinor
	default:
		return
	}
	in.add(dailyCorrections, t.balanceKey(), s)
}

// splitCorrections adds the sums of dailyCorrections to a row, unless they are incomplete.
func splitCorrections(row *edgereelv1.ReconciliationRow, s sums) {
	if row.CorrectionsSplit = s[0] == row.GetTransactions() && s[1]+s[2]+s[3]+s[4] == row.GetCorrectionsMinor(); row.GetCorrectionsSplit() {
		row.ChargebacksMinor, row.ManualCorrectionsMinor, row.ReversedDepositsMinor, row.ReversedWithdrawalsMinor = s[1], s[2], s[3], s[4]
	}
}

// findReversedKinds sets what each reversal undid, which its ledger record does not say. It also
// looks among the rows themselves, because a rewind has already deleted them.
func findReversedKinds(ctx context.Context, tx dbTx, rows []transaction) error {
	kinds := map[[2]string]string{}
	for i := range rows {
		kinds[[2]string{rows[i].wallet, rows[i].id}] = rows[i].kind
	}
	var unknown []*transaction
	var originals [][]any
	for i := range rows {
		switch t := &rows[i]; {
		case t.kind != "reverse" || t.amountMinor == 0:
		case t.amountMinor < 0:
			t.reversedKind = "deposit"
		default:
			if t.reversedKind = kinds[[2]string{t.wallet, t.originalID}]; t.reversedKind == "" {
				unknown, originals = append(unknown, t), append(originals, []any{storable(t.originalID), t.wallet, -t.amountMinor})
			}
		}
	}
	var kind string
	return tx.queryEach(ctx, "SELECT kind FROM transactions WHERE transaction_id = $1 AND wallet = $2 AND amount_minor = $3", originals, []any{&kind},
		func(i int) { unknown[i].reversedKind = kind })
}
