package wallet

import "fmt"

// The ledger may not import package time, so it has its own calendar, in UTC.

const calendarDayMS = 24 * 60 * 60 * 1000

// date converts days since 1970 to a date, and also returns the length of its month.
func date(days int64) (year, month, day, monthDays int64) {
	daysBefore := func(year int64) int64 {
		const leapDaysBefore1970 = 477
		return (year-1970)*365 + (year-1)/4 - (year-1)/100 + (year-1)/400 - leapDaysBefore1970
	}
	year = 1970 + days/366
	for daysBefore(year+1) <= days {
		year++
	}
	leapDay := daysBefore(year+1) - daysBefore(year) - 365
	lengths := [...]int64{31, 28 + leapDay, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31}
	for day = days - daysBefore(year); day >= lengths[month]; month++ {
		day -= lengths[month]
	}
	return year, month + 1, day + 1, lengths[month]
}

// periodEndMS returns the end of the loss period that contains a time.
func (k LimitKind) periodEndMS(ms int64) int64 {
	last := min(max(ms, 0), maxTimeMS) / calendarDayMS
	if k == WeeklyLoss {
		last += 6 - (last+3)%7 // day 0 was a Thursday
	}
	if k == MonthlyLoss {
		_, _, day, monthDays := date(last)
		last += monthDays - day
	}
	return (last + 1) * calendarDayMS
}

func formatTime(ms int64) string {
	year, month, day, _ := date(min(max(ms, 0), maxTimeMS) / calendarDayMS)
	seconds := ms % calendarDayMS / 1000
	return fmt.Sprintf("%d-%02d-%02dT%02d:%02d:%02dZ", year, month, day, seconds/3600, seconds/60%60, seconds%60)
}
