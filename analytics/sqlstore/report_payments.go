package sqlstore

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const (
	hasTransactionID = "(transaction_id = ? OR original_transaction_id = ? AND original_transaction_id <> '')"
	maxVoided        = 1000
)

// Transactions returns a page of payments. id may be empty.
func (v *View) Transactions(ctx context.Context, f Filter, id, pageToken string, limit int) (*edgereelv1.ListTransactionsResponse, error) {
	const pageFormat = "%d.%d.%s"
	var after operation
	where := f.conditions()
	if pageToken != "" {
		if _, err := fmt.Sscanf(pageToken, pageFormat, &after.shard, &after.seq, &after.day); err != nil || after.day < f.FromDay {
			return nil, ErrPageToken
		}
		f.FromDay = "" // so that the index scan starts at the token
		where = f.conditions().and("(day, shard, seq) > (?, ?, ?)", after.day, after.shard, after.seq)
	}
	order := "day"
	if id != "" {
		where.and(hasTransactionID, id, id)
		order = "day || ''" // keeps the planner from scanning the index of days
	}
	rows, err := selectRows[transaction](ctx, v.tx,
		fmt.Sprintf("SELECT %s FROM transactions%s ORDER BY %s, shard, seq LIMIT %d", transactionColumns, where.clause(), order, limit+1), where.args...)
	if err != nil {
		return nil, err
	}
	res, lastDay := &edgereelv1.ListTransactionsResponse{}, f.ToDay
	if len(rows) > limit {
		last := rows[limit-1]
		rows, lastDay, res.NextPageToken = rows[:limit], last.day, fmt.Sprintf(pageFormat, last.shard, last.seq, last.day)
	}
	if err := findReversedKinds(ctx, v.tx, rows); err != nil {
		return nil, err
	}
	for i := range rows {
		res.Transactions = append(res.Transactions, rows[i].reported())
	}
	switch {
	case id == "":
		res.Coverage, err = v.paymentsCoverage(ctx, f, after.day, lastDay)
	case pageToken == "":
		if res.Voided, err = v.voidedPayments(ctx, f, id); err == nil {
			res.Coverage, err = v.searchCoverage(ctx)
		}
	}
	return res, err
}

func (v *View) voidedPayments(ctx context.Context, f Filter, id string) (voided []*edgereelv1.ReportedTransaction, _ error) {
	var t transaction
	var epoch int64
	where := f.conditions().and(hasTransactionID, id, id)
	statement := fmt.Sprintf("SELECT %s, voided_by_epoch FROM void_transactions%s ORDER BY voided_by_epoch, time_ms, shard, seq LIMIT %d", transactionColumns, where.clause(), maxVoided)
	err := v.tx.query(ctx, statement, where.args, append(t.fields(), &epoch), func() {
		reported := t.reported()
		reported.VoidedByEpoch, voided = uint32(epoch), append(voided, reported)
	})
	return voided, err
}

func (t *transaction) reported() *edgereelv1.ReportedTransaction {
	return &edgereelv1.ReportedTransaction{
		TransactionId: t.id, OriginalTransactionId: t.originalID, Kind: t.kind, Operator: t.operator, Wallet: t.wallet, Currency: t.currency, Exponent: uint32(t.exponent),
		AmountMinor: t.amountMinor, BalanceMinor: t.balanceMinor, Actor: t.actor, TimeMs: t.timeMS, Day: t.day, Shard: uint32(t.shard), Seq: uint64(t.seq),
		ReversedKind: t.reversedKind,
	}
}
