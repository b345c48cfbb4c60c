package reconcile

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/timetext"
)

// The values of [Format.DateOrder].
const (
	dayFirst   = "dmy"
	monthFirst = "mdy"
)

var (
	unixTime   = regexp.MustCompile(`^(\d{10})(?:\.\d+|(\d{3})(?:\d{3}){0,2})?$`)
	yearFirst  = regexp.MustCompile(`^(\d{4})[-/.](\d\d?)[-/.](\d\d?)(?:(?:T|,? )(.+))?$`)
	yearLast   = regexp.MustCompile(`^(\d\d?)([-/.])(\d\d?)[-/.](\d{4}|\d\d)(?:(?:T|,? )(.+))?$`)
	namedMonth = regexp.MustCompile(`^(\d\d?[- ]\pL+[- ]\d{4}|\pL+ \d\d?,? \d{4})(?:,? (.+))?$`)
	clockOnly  = regexp.MustCompile(`^\d\d?:\d\d`)
)

// writtenTime returns a row's time, which may be split over two columns.
func (h *header) writtenTime(cells []string) string {
	text := h.cell(cells, roleTime)
	if text == "" || clockOnly.MatchString(text) {
		text = h.cell(cells, roleDate) + " " + text
	}
	return strings.Clone(strings.Join(strings.Fields(text), " "))
}

// setTimes parses the rows' times. Unless the format has an order, the first date that is valid in
// only one decides for the whole file, so that 01/02/2026 is never guessed.
func (f *File) setTimes(written []string, format Format) error {
	order := format.DateOrder
	for i := 0; order == "" && i < len(written); i++ {
		order = orderOf(written[i])
	}
	guessed := f.isGuessed(roleTime) && f.isGuessed(roleDate) && format.DateOrder == ""
	for i, text := range written {
		if m := yearLast.FindStringSubmatch(text); m != nil && (order == "" && valueOf(m[1]) != valueOf(m[3]) || len(m[4]) == 2 && format.DateOrder == "") {
			return f.withoutTimes(guessed, i, fmt.Sprintf("%.40q could be more than one date: pass --date-order dmy or --date-order mdy", text))
		}
	}
	unreadable, anyRead := -1, false
	for i, text := range written {
		if at, err := parseTime(text, order, cmp.Or(format.Zone, time.UTC)); err == nil {
			f.Rows[i].TimeMS, anyRead = at.UnixMilli(), true
		} else if text != "" && unreadable < 0 {
			unreadable = i
		}
	}
	if unreadable < 0 {
		return nil
	}
	return f.withoutTimes(guessed && !anyRead, unreadable,
		fmt.Sprintf("%.40q is not a time like 2026-11-01 08:30: check --date-order, or pass --column time=HEADING, or --column time= for none", written[unreadable]))
}

// withoutTimes ignores the times if that is allowed. It hides no difference, because the search
// for a row without a time covers all history.
func (f *File) withoutTimes(allowed bool, row int, why string) error {
	if !allowed {
		return fmt.Errorf("line %d: %s", f.Rows[row].Line, why)
	}
	f.ignoreRoles(why, roleTime, roleDate)
	return nil
}

// valueOf converts digits that a regular expression has matched.
func valueOf(digits string) int64 {
	n, _ := strconv.ParseInt(digits, 10, 64) // 0 if there are none
	return n
}

// orderOf returns "" if a date does not show its order. No locale puts the month before a point.
func orderOf(text string) string {
	switch m := yearLast.FindStringSubmatch(text); {
	case m == nil:
	case valueOf(m[3]) > 12:
		return monthFirst
	case valueOf(m[1]) > 12, m[2] == ".":
		return dayFirst
	}
	return ""
}

// parseTime returns noon for a date without a time of day.
func parseTime(text, order string, zone *time.Location) (at time.Time, err error) {
	if m := unixTime.FindStringSubmatch(text); m != nil {
		return time.UnixMilli(valueOf(m[1])*1000 + valueOf(m[2])), nil
	}
	date, clock := splitDate(text, order)
	if date == "" {
		return at, strconv.ErrSyntax
	}
	text = date + " " + cmp.Or(clock, "12:00")
	for _, layout := range []string{"15:04:05", "15:04:05Z07:00", "15:04", "3:04:05 PM", "3:04 PM"} {
		if at, err = time.ParseInLocation(time.DateOnly+" "+layout, strings.ToUpper(text), zone); err == nil {
			return at, nil
		}
	}
	return timetext.Time(text, time.UnixMilli(0))
}

// splitDate returns the date with which text begins as YYYY-MM-DD, or "", and the rest.
func splitDate(text, order string) (date, clock string) {
	const layout = "%s-%02s-%02s"
	if m := yearFirst.FindStringSubmatch(text); m != nil {
		return fmt.Sprintf(layout, m[1], m[2], m[3]), m[4]
	}
	if m := yearLast.FindStringSubmatch(text); m != nil {
		day, month, year := m[1], m[3], m[4]
		if order == monthFirst {
			day, month = month, day
		}
		if len(year) == 2 {
			year = "20" + year
		}
		return fmt.Sprintf(layout, year, month, day), m[5]
	}
	if m := namedMonth.FindStringSubmatch(text); m != nil {
		for _, named := range []string{"2 Jan 2006", "2-Jan-2006", "2 January 2006", "Jan 2 2006", "January 2 2006"} {
			if at, err := time.Parse(named, strings.ReplaceAll(m[1], ",", "")); err == nil {
				return at.Format(time.DateOnly), m[2]
			}
		}
	}
	return "", ""
}
