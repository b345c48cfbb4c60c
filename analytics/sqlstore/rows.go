package sqlstore

import "context"

// Each list of columns is in the order of its type's fields method.
const (
	operationColumns = "shard, epoch, seq, time_ms, day, kind, operator, wallet, currency, exponent, change_minor, balance_minor"
	roundColumns     = operationColumns + ", round, round_number, opened_seq, opened_ms, bet_minor, cost_minor, free_stake_minor, win_minor" +
		", session, game, module_digest, mode, jurisdiction, grant_id, status, resolution" +
		", jackpot_pool, jackpot_contributions, jackpot_win_minor"
	stepColumns        = operationColumns + ", round, cost_minor, win_minor, round_win_minor"
	transactionColumns = operationColumns + ", amount_minor, transaction_id, original_transaction_id, actor"
	timeZoneColumns    = "shard, operator, seq, since_ms, time_zone, first_day"
)

const (
	statusOpen     = "open"
	statusClosed   = "closed"
	statusRefunded = "refunded"
)

// operation is what every row says about its ledger operation.
type operation struct {
	shard, epoch, seq, timeMS             int64
	day, kind, operator, wallet, currency string
	exponent, changeMinor, balanceMinor   int64
}

func (o *operation) fieldsAnd(more ...any) []any {
	fields := append(make([]any, 0, 12+len(more)),
		&o.shard, &o.epoch, &o.seq, &o.timeMS, &o.day, &o.kind, &o.operator, &o.wallet, &o.currency, &o.exponent, &o.changeMinor, &o.balanceMinor)
	return append(fields, more...)
}

// round is a row of rounds or open_rounds. Its operation is the round's last.
type round struct {
	operation

	id                                              string
	number, openedSeq, openedMS                     int64
	betMinor, costMinor, freeStakeMinor, winMinor   int64
	session, game, moduleDigest, mode, jurisdiction string
	grant, status, resolution                       string
	jackpot                                         roundJackpot
}

func (r *round) fields() []any {
	return r.fieldsAnd(&r.id, &r.number, &r.openedSeq, &r.openedMS, &r.betMinor, &r.costMinor, &r.freeStakeMinor, &r.winMinor,
		&r.session, &r.game, &r.moduleDigest, &r.mode, &r.jurisdiction, &r.grant, &r.status, &r.resolution,
		&r.jackpot.pool, &r.jackpot.contributions, &r.jackpot.winMinor)
}

// onlyStep returns the step of a round that opened and closed at once, as most do. Such a
// step has no row of its own.
func (r *round) onlyStep() (step, bool) {
	return step{r.operation, r.id, r.costMinor, r.winMinor, r.winMinor}, r.status == statusClosed && r.seq == r.openedSeq
}

type step struct {
	operation

	round                              string
	costMinor, winMinor, roundWinMinor int64
}

func (s *step) fields() []any {
	return s.fieldsAnd(&s.round, &s.costMinor, &s.winMinor, &s.roundWinMinor)
}

type transaction struct {
	operation

	amountMinor           int64
	id, originalID, actor string
	// reversedKind is not a column; see findReversedKinds.
	reversedKind string
}

func (t *transaction) fields() []any {
	return t.fieldsAnd(&t.amountMinor, &t.id, &t.originalID, &t.actor)
}

type timeZone struct {
	operator, name, firstDay string
	shard, seq, sinceMS      int64
}

func (z *timeZone) fields() []any {
	return []any{&z.shard, &z.operator, &z.seq, &z.sinceMS, &z.name, &z.firstDay}
}

type rowOf[T any] interface {
	*T
	// fields returns a *string or an *int64 for each column.
	fields() []any
}

func selectRows[T any, P rowOf[T]](ctx context.Context, tx dbTx, statement string, args ...any) ([]T, error) {
	var row T
	var rows []T
	err := tx.query(ctx, statement, args, P(&row).fields(), func() { rows = append(rows, row) })
	return rows, err
}

// valueOf returns the value of a *string or an *int64.
func valueOf(field any) any {
	if text, ok := field.(*string); ok {
		return storable(*text)
	}
	return *field.(*int64)
}

func insertRows[T any, P rowOf[T]](ctx context.Context, tx dbTx, table, columns string, rows []T) error {
	values := make([][]any, len(rows))
	for i := range rows {
		values[i] = P(&rows[i]).fields()
		for j, field := range values[i] {
			values[i][j] = valueOf(field)
		}
	}
	return tx.insert(ctx, table, columns, values)
}
