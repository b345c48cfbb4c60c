package cli

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// parseRestoreTime reads the value of --time. A time without a zone is in UTC, like the
// times that all commands print.
func parseRestoreTime(text string, now time.Time) (time.Time, error) {
	if ms, err := strconv.ParseInt(text, 10, 64); err == nil && len(text) == 13 { // as in JSON output
		return time.UnixMilli(ms), nil
	}
	words := strings.Fields(text)
	zone := time.UTC
	if n := len(words) - 1; n > 0 {
		switch last := words[n]; {
		case last == "ago":
			if age, err := time.ParseDuration(strings.Join(words[:n], "")); err == nil && age >= 0 {
				return now.Add(-age), nil
			}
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
	return time.Time{}, fmt.Errorf(`%q is not a time like "2026-11-01 08:30" (UTC), 2026-11-01T09:30:00.250+01:00, "2026-11-01 09:30 Europe/Malta" or "15m ago"`, text)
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
