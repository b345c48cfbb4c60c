package cli

import (
	"testing"
	"time"
	_ "time/tzdata"
)

func TestParseRestoreTime(t *testing.T) {
	now := time.Date(2026, 11, 1, 10, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"2026-11-01T08:30:00.25Z":       "08:30:00.250",
		" 2026-11-01  08:30 ":           "08:30:00.000",
		"2026-11-01 08:30:05Z":          "08:30:05.000",
		"2026-11-01t08:30:05z":          "08:30:05.000",
		"2026-11-01 08:30:05 UTC":       "08:30:05.000",
		"2026-11-01 09:30:05 +0100":     "08:30:05.000",
		"2026-11-01 03:30:05.5-05":      "08:30:05.500",
		"2026-11-01 09:30 Europe/Malta": "08:30:00.000",
		"2026-11-01":                    "00:00:00.000",
		"1793521800250":                 "08:30:00.250",
		"1h 30m ago":                    "08:30:00.000",
	} {
		if got, err := parseRestoreTime(text, now); err != nil || got.UTC().Format(time.DateTime+".000") != "2026-11-01 "+want {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{
		"", " ", "08:30", "01/11/2026 08:30", "2026-11-01 08:30 IST", "2026-11-01 08:30 Europe/Atlantis", "-5m ago", "20261101",
		"2026-10-25 02:30 Europe/Malta", "2026-03-29 02:30 Europe/Malta", // repeated and skipped
	} {
		if got, err := parseRestoreTime(text, now); err == nil {
			t.Errorf("%q is read as %v", text, got)
		}
	}
}
