package sqlstore

import "time"

// A period is a day, as YYYY-MM-DD, or a month, as YYYY-MM. Both sort as text.
const (
	monthLayout = "2006-01"
	monthColumn = "substr(day, 1, 7)"
)

// AddDays returns the day n days after a valid day.
func AddDays(day string, n int) string {
	t, _ := time.Parse(time.DateOnly, day) // the caller has checked it
	return t.AddDate(0, 0, n).Format(time.DateOnly)
}

func monthOf(period string) string { return period[:len(monthLayout)] }

func isMonth(period string) bool { return len(period) == len(monthLayout) }

func nextMonth(month string) string { return monthOf(AddDays(month+"-01", 31)) }

func firstDayOf(period string) string {
	if isMonth(period) {
		return period + "-01"
	}
	return period
}

func lastDayOf(period string) string {
	if isMonth(period) {
		return AddDays(firstDayOf(nextMonth(period)), -1)
	}
	return period
}
