// Package timetext parses the durations, times and days that people write in flags, files
// and requests, so that all of them have one grammar.
package timetext

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"
)

const day = 24 * time.Hour

// term matches one number and its unit. Spaces may separate the terms.
var term = regexp.MustCompile(`^([0-9.]+) *([^0-9. ]+) *`)

// Duration parses what [time.ParseDuration] does, and also the units d (24 hours) and w
// (7 days), as in "30d" or "1d 12h".
func Duration(text string) (time.Duration, error) {
	rest := strings.TrimSpace(text)
	if d, err := time.ParseDuration(rest); err == nil { //nolint:forbidigo // this is its replacement
		return d, nil
	}
	rest, negative := strings.CutPrefix(rest, "-")
	var sum time.Duration
	for first := true; first || rest != ""; first = false {
		found := term.FindStringSubmatch(rest)
		if found == nil {
			return 0, notDuration(text)
		}
		rest = rest[len(found[0]):]
		unit, factor := found[2], time.Duration(1)
		if unit != "M" { // that could mean months
			unit = strings.ToLower(unit)
		}
		switch unit {
		case "d":
			unit, factor = "h", 24
		case "w":
			unit, factor = "h", 7*24
		}
		d, err := time.ParseDuration(found[1] + unit) //nolint:forbidigo // this is its replacement
		if err != nil || d > (math.MaxInt64-sum)/factor {
			return 0, notDuration(text)
		}
		sum += d * factor
	}
	if negative {
		return -sum, nil
	}
	return sum, nil
}

// Setting is a duration in a configuration file.
type Setting time.Duration

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *Setting) UnmarshalText(text []byte) error {
	d, err := Duration(string(text))
	*s = Setting(d)
	return err
}

// MarshalYAML writes the setting in a form that [Setting.UnmarshalText] reads.
func (s Setting) MarshalYAML() (any, error) { return time.Duration(s).String(), nil }

func notDuration(text string) error {
	return fmt.Errorf("%.40q is not a duration like 500ms, 90s, 15m, 12h or 30d, of at most 290 years", text)
}
