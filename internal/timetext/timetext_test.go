package timetext

import (
	"testing"
	"time"
	_ "time/tzdata"

	"go.yaml.in/yaml/v3"
)

func TestTime(t *testing.T) {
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
		"Today":                         "00:00:00.000",
		"now":                           "10:00:00.000",
		"in 0.25d":                      "16:00:00.000",
		"1h 30m ago":                    "08:30:00.000",
	} {
		if got, err := Time(text, now); err != nil || got.UTC().Format(time.DateTime+".000") != "2026-11-01 "+want {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{
		"", " ", "08:30", "01/11/2026 08:30", "2026-11-01 08:30 IST", "2026-11-01 08:30 Europe/Atlantis", "-5m ago", "in", "ago", "in -5m", "30d", "20261101",
		"2026-10-25 02:30 Europe/Malta", "2026-03-29 02:30 Europe/Malta", // repeated and skipped
	} {
		if got, err := Time(text, now); err == nil {
			t.Errorf("%q is read as %v", text, got)
		}
	}
}

func TestDay(t *testing.T) {
	now := time.Date(2026, 11, 1, 0, 30, 0, 0, time.FixedZone("", 3600))
	for text, want := range map[string]string{
		"today": "2026-10-31", " Yesterday": "2026-10-30", "1w ago": "2026-10-24", "2026-02-28": "2026-02-28",
		"": "", "2026-02-30": "", "5h ago": "", "2026-11-01 08:30": "",
	} {
		got, err := Day(text, now)
		if want == "" && err == nil || want != "" && got.Format(time.RFC3339) != want+"T00:00:00Z" {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

func TestDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "+1.5s": 1500 * time.Millisecond, "250µs": 250 * time.Microsecond, "30d": 720 * time.Hour, "30 D": 720 * time.Hour,
		"1.5d": 36 * time.Hour, "1w1d 30m": 192*time.Hour + 30*time.Minute, "-2d": -48 * time.Hour,
	} {
		if got, err := Duration(text); err != nil || got != want {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "-", "d", "30", "1d30", "6M", "1y", "1..5d", "1d-1h", "1 0d", "200000d", "100000d 100000d"} {
		if got, err := Duration(text); err == nil {
			t.Errorf("%q is read as %v", text, got)
		}
	}
}

func TestSetting_SurvivesYAML(t *testing.T) {
	var read, again struct{ Every Setting }
	if err := yaml.Unmarshal([]byte("every: 1d"), &read); err != nil {
		t.Fatal(err)
	}
	text, err := yaml.Marshal(read)
	if err == nil {
		err = yaml.Unmarshal(text, &again)
	}
	if err != nil || again.Every != Setting(24*time.Hour) {
		t.Errorf("%s is read as %v, %v", text, again, err)
	}
}
