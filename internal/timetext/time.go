package timetext

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Day parses a date, "today", "yesterday" or a whole number of days such as "30d ago". It
// returns the start of that day in UTC.
func Day(text string, now time.Time) (time.Time, error) {
	today := now.UTC().Truncate(day)
	word := strings.ToLower(strings.TrimSpace(text))
	switch word {
	case "today":
		return today, nil
	case "yesterday":
		return today.Add(-day), nil
	}
	if count, ok := strings.CutSuffix(word, " ago"); ok {
		if age, err := Duration(count); err == nil && age >= 0 && age%day == 0 {
			return today.Add(-age), nil
		}
	}
	at, err := time.Parse(time.DateOnly, word)
	if err != nil {
		return time.Time{}, fmt.Errorf(`%.40q is not a day; write YYYY-MM-DD, today, yesterday or "30d ago"`, text)
	}
	return at, nil
}

// Time parses a date with an optional time and zone, Unix milliseconds, "now", "today",
// "yesterday", or a distance from now such as "15m ago" or "in 30d". A day means its start. A
// time without a zone is in UTC, like the times that all commands print.
func Time(text string, now time.Time) (time.Time, error) {
	if ms, err := strconv.ParseInt(text, 10, 64); err == nil && len(text) == 13 { // as in JSON output
		return time.UnixMilli(ms), nil
	}
	words := strings.Fields(text)
	zone := time.UTC
	if at, ok := relative(words, now); ok {
		return at, nil
	}
	if n := len(words) - 1; n > 0 {
		switch last := words[n]; {
		case strings.EqualFold(last, "UTC") || strings.EqualFold(last, "GMT"):
			words = words[:n]
		case strings.Contains(last, "/"):
			var err error
			if zone, err = time.LoadLocation(last); err != nil {
				return time.Time{}, fmt.Errorf("this machine does not know the time zone %q: write an offset such as +01:00", last)
			}
			words = words[:n]
		}
	}
	value := strings.Replace(strings.ToUpper(strings.Join(words, " ")), "T", " ", 1)
	for _, layout := range []string{time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		if at, err := time.ParseInLocation(layout, value, zone); err == nil {
			written, _ := time.Parse(layout, value)
			return at, checkUnambiguous(at, written)
		}
		for _, offset := range []string{"Z07:00", "Z0700", "Z07", " Z07:00", " Z0700", " Z07"} {
			if at, err := time.Parse(layout+offset, value); err == nil && layout != time.DateOnly {
				return at, nil
			}
		}
	}
	return time.Time{}, fmt.Errorf(`%q is not a time like "2026-11-01 08:30" (UTC), 2026-11-01T09:30:00.250+01:00, "2026-11-01 09:30 Europe/Malta", "15m ago" or "in 30d"`, text)
}

// relative parses the times that depend on now.
func relative(words []string, now time.Time) (time.Time, bool) {
	text := strings.Join(words, " ")
	switch n := len(words) - 1; {
	case n < 0:
		return now, false
	case strings.EqualFold(text, "now"):
		return now, true
	case strings.EqualFold(words[n], "ago"):
		d, err := Duration(strings.Join(words[:n], " "))
		return now.Add(-d), err == nil && d >= 0
	case strings.EqualFold(words[0], "in"):
		d, err := Duration(strings.Join(words[1:], " "))
		return now.Add(d), err == nil && d >= 0
	}
	at, err := Day(text, now)
	return at, err == nil
}

// checkUnambiguous rejects a local time that a clock change skips or repeats.
func checkUnambiguous(at, written time.Time) error {
	for _, shift := range []time.Duration{0, -time.Hour, time.Hour, -30 * time.Minute, 30 * time.Minute} {
		if same := at.Add(shift).Format(time.DateTime) == written.Format(time.DateTime); same != (shift == 0) {
			return fmt.Errorf("the clocks in %s change around %s: write an offset such as +01:00", at.Location(), written.Format(time.DateTime))
		}
	}
	return nil
}
