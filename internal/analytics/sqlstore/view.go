package sqlstore

import (
	"context"
	"errors"
	"math"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// maxRows limits the rows of a report that has no pages.
const maxRows = 50_000

// Errors that the caller of a report can correct.
var (
	ErrTooLarge  = errors.New("the report has too many rows or a sum above 64 bits; choose fewer days or groups, or add a filter")
	ErrPageToken = errors.New("the page token is not from an earlier response to this request")
)

// Filter selects rows. An empty field selects all.
type Filter struct {
	FromDay, ToDay           string
	Operator, Game, Currency string
	// If LimitGames is set, only Games are visible.
	LimitGames bool
	Games      []string
}

func (f Filter) conditions() *conditions {
	c := &conditions{}
	for _, term := range [][2]string{{"day >= ?", f.FromDay}, {"day <= ?", f.ToDay}, {"operator = ?", f.Operator}, {"game = ?", f.Game}, {"currency = ?", f.Currency}} {
		if term[1] != "" {
			c.and(term[0], term[1])
		}
	}
	if f.LimitGames {
		c.and("game = ANY(?)", f.Games)
	}
	return c
}

// View is a consistent snapshot of the database.
type View struct {
	tx                          dbTx
	calendars                   map[string]calendar
	revision, cursors           string
	wallets, watermarkMS, nowMS int64
}

// Read calls fn with a View, which is valid until fn returns.
func (s *Store) Read(ctx context.Context, fn func(*View) error) error {
	return s.db.read(ctx, func(tx dbTx) error {
		v := &View{tx: tx, nowMS: s.cfg.Now().UnixMilli(), watermarkMS: math.MaxInt64}
		var operator, cursor string
		var watermarkMS int64
		err := tx.query(ctx, "SELECT revision, wallets, only_operator, cursor, watermark_ms FROM store_state, cursors ORDER BY shard", nil,
			[]any{&v.revision, &v.wallets, &operator, &cursor, &watermarkMS}, func() {
				v.cursors, v.watermarkMS = v.cursors+" "+cursor, min(v.watermarkMS, watermarkMS)
			})
		if err != nil {
			return err
		}
		if err := s.checkOperator(operator); err != nil {
			return err
		}
		if v.calendars, err = readCalendars(ctx, tx); err != nil {
			return err
		}
		return fn(v)
	})
}

// Version changes whenever a report with the given coverage could change.
func (v *View) Version(coverage *edgereelv1.ReportCoverage) string {
	if coverage.GetProvisional() {
		return v.revision + v.cursors
	}
	return v.revision
}

// LacksOperator reports whether the cluster's operators have been read and do not include one.
func (v *View) LacksOperator(operator string) bool {
	return len(v.calendars) > 0 && v.calendars[operator] == nil
}

// Today returns the current business day of an operator. If operator is empty, it returns
// the earliest and the latest of all operators.
func (v *View) Today(operator string) (earliest, latest string) { return v.daysAt(operator, v.nowMS) }

func (v *View) daysAt(operator string, timeMS int64) (earliest, latest string) {
	if operator != "" || len(v.calendars) == 0 {
		day := v.calendars[operator].day(timeMS)
		return day, day
	}
	var days []string
	for _, c := range v.calendars {
		days = append(days, c.day(timeMS))
	}
	return slices.Min(days), slices.Max(days)
}

// Coverage says how complete the data of a period is. A cumulative report also depends on
// all earlier days.
func (v *View) Coverage(ctx context.Context, f Filter, cumulative bool) (*edgereelv1.ReportCoverage, error) {
	reached, _ := v.daysAt(f.Operator, v.watermarkMS)
	c := &edgereelv1.ReportCoverage{FromDay: f.FromDay, ToDay: f.ToDay, WatermarkMs: v.watermarkMS, Provisional: f.ToDay == "" || reached <= f.ToDay}
	var records, afterMS, beforeMS int64
	err := v.tx.query(ctx, "SELECT last_seq - first_seq + 1, after_ms, before_ms FROM gaps", nil, []any{&records, &afterMS, &beforeMS}, func() {
		first, _ := v.daysAt(f.Operator, afterMS)
		_, last := v.daysAt(f.Operator, beforeMS)
		if f.ToDay == "" || first <= f.ToDay && (cumulative || beforeMS == 0 || last >= f.FromDay) {
			c.MissingRecords += uint64(records)
		}
	})
	return c, err
}
