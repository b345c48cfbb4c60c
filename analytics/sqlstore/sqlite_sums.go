package sqlstore

import (
	"database/sql/driver"
	"errors"
	"fmt"
	"math/big"
	"sync"

	sqlitedriver "modernc.org/sqlite"
)

// SQLite rounds a total that overflows to floating point, so it would stay wrong after a huge
// deposit has been reversed. These functions store such a total as a blob of decimal digits.
var registerExactSums = sync.OnceValue(func() error {
	return errors.Join(
		sqlitedriver.RegisterDeterministicScalarFunction("exact_add", 2, func(ctx *sqlitedriver.FunctionContext, args []driver.Value) (driver.Value, error) {
			var sum bigSum
			if err := sum.Step(ctx, args); err != nil {
				return nil, err
			}
			return sum.WindowValue(ctx)
		}),
		sqlitedriver.RegisterFunction("exact_sum", &sqlitedriver.FunctionImpl{
			NArgs: 1, Deterministic: true,
			MakeAggregate: func(sqlitedriver.FunctionContext) (sqlitedriver.AggregateFunction, error) { return &bigSum{}, nil },
		}),
	)
})

func (sqliteTx) plus(a, b string) string { return "exact_add(" + a + ", " + b + ")" }

func (sqliteTx) exactSum() string { return "exact_sum" }

// bigSum implements the driver's AggregateFunction.
type bigSum struct{ total, term big.Int }

func (s *bigSum) Step(_ *sqlitedriver.FunctionContext, args []driver.Value) error {
	for _, arg := range args {
		n, ok := arg.(int64)
		s.term.SetInt64(n)
		if digits, isBlob := arg.([]byte); isBlob {
			_, ok = s.term.SetString(string(digits), 10)
		}
		if !ok {
			return fmt.Errorf("the total %v is not an integer", arg)
		}
		s.total.Add(&s.total, &s.term)
	}
	return nil
}

func (s *bigSum) WindowValue(*sqlitedriver.FunctionContext) (driver.Value, error) {
	if s.total.IsInt64() {
		return s.total.Int64(), nil
	}
	return s.total.Append(nil, 10), nil
}

func (*bigSum) WindowInverse(*sqlitedriver.FunctionContext, []driver.Value) error {
	return errors.ErrUnsupported
}

func (*bigSum) Final(*sqlitedriver.FunctionContext) {}
