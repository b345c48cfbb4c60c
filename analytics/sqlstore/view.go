package sqlstore

import (
	"context"
	"errors"
	"maps"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Errors that the caller of a report can correct.
var (
	ErrTooLarge  = errors.New("the report has too many rows or a sum above 64 bits; request pages, choose fewer days or groups, or add a filter")
	ErrPageToken = errors.New("the page token is not from an earlier response to this request")
)

// Filter selects rows. An empty field selects all.
type Filter struct {
	FromDay, ToDay           string
	Operator, Game, Currency string
	// If LimitGames is set, only Games are visible.
	LimitGames bool
	Games      []string
	// OnlyPayments means that the report does not count rounds.
	OnlyPayments bool
	// OpenedFromMS and OpenedToMS apply to a wallet's rounds. The second is exclusive, and 0 for no bound.
	OpenedFromMS, OpenedToMS int64
	// Page applies to revenue, returns and the reconciliation.
	Page Page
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

func (f Filter) withoutDays() Filter {
	f.FromDay, f.ToDay = "", ""
	return f
}

func (f Filter) withoutGames() Filter {
	f.Game, f.LimitGames = "", false
	return f
}

// within narrows the days to those from the first period to the last.
func (f Filter) within(first, last string) Filter {
	f.FromDay = max(f.FromDay, firstDayOf(first))
	if end := lastDayOf(last); f.ToDay == "" || end < f.ToDay {
		f.ToDay = end
	}
	return f
}

func (f Filter) coversMonth(month string) bool {
	return f.FromDay <= firstDayOf(month) && (f.ToDay == "" || f.ToDay >= lastDayOf(month))
}

// View is a consistent snapshot of the database.
type View struct {
	tx                             dbTx
	calendars                      calendars
	revision, cursors              string
	detailsFromDay, escrowAfterDay string
	wallets, nowMS                 int64
	watermarksMS                   map[int64]int64
	gaps                           []gap
}

// Read calls fn with a View, which is valid until fn returns.
func (s *Store) Read(ctx context.Context, fn func(*View) error) error {
	return s.db.read(ctx, func(tx dbTx) error {
		v, err := s.view(ctx, tx)
		if err != nil {
			return err
		}
		if err := v.readGaps(ctx); err != nil {
			return err
		}
		return fn(v)
	})
}

func (s *Store) view(ctx context.Context, tx dbTx) (*View, error) {
	v := &View{tx: tx, nowMS: s.cfg.Now().UnixMilli(), watermarksMS: map[int64]int64{}}
	var operator, cursor string
	var shard, watermarkMS int64
	var version int
	err := tx.query(ctx, `SELECT (SELECT COUNT(*) FROM applied_migrations), revision, wallets, only_operator, details_from_day, escrow_after_day,
		shard, cursor, watermark_ms FROM store_state, cursors ORDER BY shard`, nil,
		[]any{&version, &v.revision, &v.wallets, &operator, &v.detailsFromDay, &v.escrowAfterDay, &shard, &cursor, &watermarkMS}, func() {
			v.cursors, v.watermarksMS[shard] = v.cursors+" "+cursor, watermarkMS
		})
	if err != nil {
		return nil, err
	}
	if len(v.watermarksMS) == 0 {
		return nil, errors.New("the database has no shards yet")
	}
	if err := checkMigrated(version); err != nil {
		return nil, err
	}
	if err := s.checkOperator(operator); err != nil {
		return nil, err
	}
	v.calendars, err = readCalendars(ctx, tx, &conditions{})
	return v, err
}

// Version changes whenever a report with the given coverage could change.
func (v *View) Version(coverage *edgereelv1.ReportCoverage) string {
	if coverage.GetProvisional() {
		return v.revision + v.cursors
	}
	return v.revision
}

// LacksOperator reports whether the filter names an operator that does not exist. If it is limited
// to some games, only the operators at which those were played exist.
func (v *View) LacksOperator(ctx context.Context, f Filter) (lacks bool, err error) {
	if f.Operator == "" || len(v.calendars) == 0 {
		return false, nil
	}
	if lacks = v.calendars[f.Operator] == nil || f.LimitGames; f.LimitGames {
		where := Filter{Operator: f.Operator, LimitGames: true, Games: f.Games}.conditions()
		err = v.tx.query(ctx, "SELECT month FROM monthly_totals"+where.clause()+" LIMIT 1", where.args, []any{new(string)}, func() { lacks = false })
	}
	return lacks, err
}

// Today returns the current business day of an operator. If operator is empty, it returns
// the earliest and the latest of all operators.
func (v *View) Today(operator string) (earliest, latest string) { return v.daysAt(operator, v.nowMS) }

func (v *View) daysAt(operator string, timeMS int64) (earliest, latest string) {
	days := v.days(operator, func(int64) int64 { return timeMS })
	return slices.Min(days), slices.Max(days)
}

// firstOpenDay returns the earliest day to which a shard can still add operations.
func (v *View) firstOpenDay(operator string) string {
	return slices.Min(v.days(operator, func(shard int64) int64 { return v.watermarksMS[shard] }))
}

// days returns the day in each shard, for one operator or for all.
func (v *View) days(operator string, timeMS func(shard int64) int64) (days []string) {
	for _, name := range v.calendars.operators(operator) {
		for shard := range v.watermarksMS {
			days = append(days, v.calendars.of(name, shard).day(timeMS(shard)))
		}
	}
	return days
}

// Coverage says how complete the data of a period is. A cumulative report also depends on
// all earlier days. A report that finds deleted rows has further coverage in its response.
func (v *View) Coverage(ctx context.Context, f Filter, cumulative bool) (*edgereelv1.ReportCoverage, error) {
	c := &edgereelv1.ReportCoverage{
		FromDay: f.FromDay, ToDay: f.ToDay, Provisional: f.ToDay == "" || v.firstOpenDay(f.Operator) <= f.ToDay,
		WatermarkMs: slices.Min(slices.Collect(maps.Values(v.watermarksMS))),
	}
	err := v.addGaps(ctx, c, f, cumulative)
	if err == nil && f.ToDay != "" {
		c.Restatements, err = v.restatements(ctx, f, cumulative)
	}
	if err == nil && (f.ToDay != "" || f.OnlyPayments) {
		err = v.addLostIntervals(ctx, c, f)
	}
	return c, err
}
