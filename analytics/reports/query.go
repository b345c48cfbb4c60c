package reports

import (
	"cmp"
	"strings"
	"time"

	"github.com/edgereel/edgereel/analytics/sqlstore"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/reportscope"
	"github.com/edgereel/edgereel/internal/timetext"
)

const (
	defaultDays   = 30
	maxDays       = 366
	maxHourlyDays = 7

	defaultWins = 20
	defaultPage = 100
	maxLimit    = 1000
)

// query holds a request's common fields, and what its procedure allows.
type query struct {
	filter *edgereelv1.ReportFilter
	limit  uint32
	// page is for the reports of totals, whose pages can be larger than limit allows.
	page sqlstore.Page
	// maxDays is 0 if the report has no period.
	maxDays int
	// forStudios marks a report that names no wallet, and cumulative one that depends on
	// the days before its period.
	forStudios, cumulative, withoutGames bool
	// uncached keeps a page from before a deletion from being combined with one from after it.
	uncached bool
}

type pagedRequest interface {
	GetLimit() uint32
	GetPageToken() string
}

func pageOf(req pagedRequest) sqlstore.Page {
	return sqlstore.Page{Limit: int(req.GetLimit()), Token: req.GetPageToken()}
}

// filterFor narrows the request's filter to a scope. It does not set the days.
func (q query) filterFor(scope reportscope.Scope) (sqlstore.Filter, error) {
	f := sqlstore.Filter{
		Operator: cmp.Or(scope.Operator, q.filter.GetOperator()), Game: q.filter.GetGame(), Currency: strings.ToUpper(q.filter.GetCurrency()),
		LimitGames: scope.IsStudio(), Games: scope.Games, Page: q.page, OnlyPayments: q.withoutGames && !q.cumulative,
	}
	switch {
	case scope.IsStudio() && !q.forStudios:
		return f, api.Refuse("wrong_role", "a studio may read only the revenue and the returns of its games")
	case q.filter.GetOperator() != "" && q.filter.GetOperator() != f.Operator:
		return f, api.RefuseWithHint("wrong_operator", "Omit the operator, or use the token of an auditor of the whole cluster.", "the token is limited to operator %s", scope.Operator)
	case q.withoutGames && f.Game != "":
		return f, api.Refuse("invalid", "payments and pots belong to no game, so this report cannot be filtered by one")
	case q.limit > maxLimit:
		return f, api.Refuse("invalid", "the limit must be at most %d", maxLimit)
	case q.page.Limit < 0 || q.page.Limit > sqlstore.MaxRows:
		return f, api.Refuse("invalid", "the limit must be at most %d", sqlstore.MaxRows)
	}
	return f, nil
}

// period returns the first and last day. The arguments differ if it is not the same day for
// all operators. "yesterday" is then the last day that has ended for all of them.
func (q query) period(earliestToday, latestToday string) (from, to string, err error) {
	if q.maxDays == 0 {
		if q.filter.GetFromDay() != "" || q.filter.GetToDay() != "" {
			err = api.Refuse("invalid", "this report has no period, so omit the days")
		}
		return "", "", err
	}
	resolve := func(day, today string) (string, error) {
		if !strings.EqualFold(strings.TrimSpace(day), "today") {
			today = earliestToday
		}
		now, _ := time.Parse(time.DateOnly, today) // the store has formatted it
		t, err := timetext.Day(day, now)
		if err != nil {
			return "", api.Refuse("invalid", "%s", err)
		}
		if t.Year() < 1900 || t.Year() > 2999 {
			return "", api.Refuse("invalid", "%.40q is not a day between the years 1900 and 2999", day)
		}
		return t.Format(time.DateOnly), nil
	}
	if to, err = resolve(cmp.Or(q.filter.GetToDay(), "today"), latestToday); err != nil {
		return "", "", err
	}
	from, err = resolve(cmp.Or(q.filter.GetFromDay(), sqlstore.AddDays(to, 1-min(defaultDays, q.maxDays))), earliestToday)
	switch {
	case err != nil:
	case from > to:
		err = api.Refuse("invalid", "the first day, %s, is after the last, %s", from, to)
	case sqlstore.AddDays(from, q.maxDays) <= to:
		err = api.Refuse("invalid", "this report covers at most %d days; split the period from %s to %s", q.maxDays, from, to)
	}
	return from, to, err
}
