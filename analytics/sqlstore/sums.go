package sqlstore

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
)

// MaxRows limits the rows of a page, and of a report that was requested without pages.
const MaxRows = 50_000

// Page selects a part of a report. The zero value selects all of it.
type Page struct {
	Limit int
	Token string
}

// checkedSum is the result of a sum in SQL, which may be above 64 bits.
type checkedSum int64

// Scan implements sql.Scanner.
func (c *checkedSum) Scan(value any) error {
	n, fits := value.(int64)
	if digits, ok := value.(string); ok { // PostgreSQL's NUMERIC
		var err error
		n, err = strconv.ParseInt(digits, 10, 64)
		fits = err == nil
	}
	if *c = checkedSum(n); !fits {
		return ErrTooLarge
	}
	return nil
}

// bigTotal is the result of [dbTx.exactSum].
type bigTotal struct{ n big.Int }

// Scan implements sql.Scanner.
func (b *bigTotal) Scan(value any) error {
	switch value := value.(type) {
	case nil: // the sum of no rows
		b.n.SetInt64(0)
	case int64:
		b.n.SetInt64(value)
	default:
		if _, ok := b.n.SetString(fmt.Sprintf("%s", value), 10); !ok {
			return fmt.Errorf("the total %v is not an integer", value)
		}
	}
	return nil
}

func (b *bigTotal) clamped() int64 {
	if b.n.IsInt64() {
		return b.n.Int64()
	}
	return int64(b.n.Sign()) * math.MaxInt64
}

// sumQuery adds up the sums of a table or subquery for each value of the key columns.
type sumQuery struct {
	source, sums, columns string
	where                 *conditions
	// keys has a *string or an *int64 for each of the columns.
	keys []any
	page Page
}

// sum calls row in the order of the keys, and returns the token of the next page.
func (v *View) sum(ctx context.Context, q sumQuery, row func(sums)) (next string, err error) {
	if q.page.Token != "" {
		after, err := decodeKeys(q.page.Token, q.keys)
		if err != nil {
			return "", err
		}
		q.where.and("("+q.columns+") > (?"+strings.Repeat(", ?", len(after)-1)+")", after...)
	}
	var s sums
	selected, into := q.columns, q.keys
	for i, column := range strings.Split(q.sums, ", ") {
		selected, into = selected+", SUM("+column+")", append(into, (*checkedSum)(&s[i]))
	}
	limit, rows := cmp.Or(q.page.Limit, MaxRows), 0
	statement := fmt.Sprintf("SELECT %s FROM %s%s GROUP BY %s ORDER BY %[4]s LIMIT %d", selected, q.source, q.where.clause(), q.columns, limit+1)
	err = v.tx.query(ctx, statement, q.where.args, into, func() {
		if rows++; rows <= limit {
			row(s)
		}
		if rows == limit {
			encoded, _ := json.Marshal(q.keys) // strings and integers always encode
			next = base64.RawURLEncoding.EncodeToString(encoded)
		}
	})
	switch {
	case err != nil || rows <= limit:
		return "", err
	case q.page.Limit == 0:
		return "", ErrTooLarge
	}
	return next, nil
}

// decodeKeys returns the values in a page token, which must have the types of keys.
func decodeKeys(token string, keys []any) (values []any, _ error) {
	var list []json.RawMessage
	encoded, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || json.Unmarshal(encoded, &list) != nil || len(list) != len(keys) {
		return nil, ErrPageToken
	}
	for i, key := range keys {
		if json.Unmarshal(list[i], key) != nil {
			return nil, ErrPageToken
		}
		values = append(values, valueOf(key))
	}
	return values, nil
}
