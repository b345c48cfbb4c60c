package cli

import (
	"fmt"
	"io"
	"time"

	"github.com/edgereel/edgereel/internal/timetext"
)

// rangeFlags select a range of ledger time.
type rangeFlags struct {
	Day  string `help:"One day in UTC: 2026-11-01, today or yesterday." placeholder:"DAY" xor:"from,to"`
	From string `help:"Start time, inclusive: 2026-11-01, 2026-11-01T08:30:00Z or \"30d ago\"." placeholder:"TIME" xor:"from"`
	To   string `help:"End time, exclusive. A date means the start of that day." placeholder:"TIME" xor:"to"`
}

// timeRange includes its start but not its end. A bound of 0 is open.
type timeRange struct{ fromMS, toMS int64 }

func (f rangeFlags) parse(now time.Time) (r timeRange, err error) {
	if f.Day != "" {
		day, err := timetext.Day(f.Day, now)
		if err != nil {
			return r, usage("--day: %w", err)
		}
		r = timeRange{day.UnixMilli(), day.AddDate(0, 0, 1).UnixMilli()}
	}
	if f.From != "" {
		if r.fromMS, err = parseTimeMS("--from", f.From, now); err != nil {
			return r, err
		}
	}
	if f.To != "" {
		if r.toMS, err = parseTimeMS("--to", f.To, now); err != nil {
			return r, err
		}
	}
	if r.fromMS = max(r.fromMS, 0); (f.Day != "" || f.To != "") && r.toMS <= r.fromMS {
		return r, usage("the range from %s up to %s UTC is empty: --to is exclusive, so use --day for one whole day", clockTime(r.fromMS), clockTime(r.toMS))
	}
	return r, nil
}

// print tells the user how the flags were understood.
func (r timeRange) print(out io.Writer) {
	switch {
	case r.fromMS != 0 && r.toMS != 0:
		fmt.Fprintf(out, "From %s up to, but not including, %s UTC.\n", clockTime(r.fromMS), clockTime(r.toMS))
	case r.fromMS != 0:
		fmt.Fprintf(out, "From %s UTC until now.\n", clockTime(r.fromMS))
	case r.toMS != 0:
		fmt.Fprintf(out, "Up to, but not including, %s UTC.\n", clockTime(r.toMS))
	}
}

// parseTimeMS parses the value of a flag as Unix milliseconds.
func parseTimeMS(flag, text string, now time.Time) (int64, error) {
	at, err := timetext.Time(text, now)
	if err != nil {
		return 0, usage("%s: %w", flag, err)
	}
	return at.UnixMilli(), nil
}

// refuseRelativeTime returns an error for a time such as "in 30d". A request with an idempotency
// key must be the same on every run, or else the cluster rejects the retry.
func refuseRelativeTime(flag, text string, now time.Time) error {
	at, _ := timetext.Time(text, now) // the caller has checked the text
	if later, _ := timetext.Time(text, now.AddDate(0, 0, 1)); at.Equal(later) {
		return nil
	}
	return usage("%s: %q would be another time on a retry, which must repeat the request exactly: write %s instead", flag, text, at.UTC().Format(time.RFC3339))
}
