package cli

import (
	"strings"
	"testing"
	"time"
)

func TestRangeFlags(t *testing.T) {
	now := time.Date(2026, 11, 2, 10, 0, 0, 0, time.UTC)
	for flags, want := range map[rangeFlags]string{
		{}:                  "",
		{Day: "today"}:      "From 2026-11-02 00:00:00 up to, but not including, 2026-11-03 00:00:00 UTC.\n",
		{Day: "2026-10-31"}: "From 2026-10-31 00:00:00 up to, but not including, 2026-11-01 00:00:00 UTC.\n",
		{From: "30d ago"}:   "From 2026-10-03 10:00:00 UTC until now.\n",
		{To: "yesterday"}:   "Up to, but not including, 2026-11-01 00:00:00 UTC.\n",
	} {
		var got strings.Builder
		r, err := flags.parse(now)
		if r.print(&got); err != nil || got.String() != want {
			t.Errorf("%+v: %q, %v", flags, &got, err)
		}
	}
}

func TestRangeFlags_RefuseEmptyRange(t *testing.T) {
	for _, command := range []string{"wallet statement w", "cluster audit-log"} {
		for _, flags := range []string{"--from 2026-11-01 --to 2026-11-01", "--from today --to yesterday", "--to 1970-01-01", "--day today --to today"} {
			var out strings.Builder
			code := Main(t.Context(), strings.Fields(command+" --cluster none.json "+flags), strings.NewReader(""), &out, &out)
			if code != ExitUsage || !strings.Contains(out.String(), "--day") {
				t.Errorf("%s %s: exit code %d: %s", command, flags, code, &out)
			}
		}
	}
}
