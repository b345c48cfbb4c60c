package tier

import (
	"testing"
)

// recorder notes a call of Skip and lets the test continue.
type recorder struct {
	testing.TB
	skipped bool
}

func (r *recorder) Skip(...any) { r.skipped = true }

func TestEachTierIncludesTheEarlierOnes(t *testing.T) {
	for _, c := range []struct {
		ci, long         string
		runsCI, runsLong bool
	}{
		{"", "", false, false},
		{"1", "", true, false},
		{"", "1", true, true},
		{"", "all", true, true},
	} {
		t.Setenv("EDGEREEL_CI", c.ci)
		t.Setenv("EDGEREEL_LONG", c.long)
		ci, long := &recorder{TB: t}, &recorder{TB: t}
		CI(ci)
		Long(long)
		if ci.skipped == c.runsCI || long.skipped == c.runsLong {
			t.Errorf("%+v: CI skipped: %t, Long skipped: %t", c, ci.skipped, long.skipped)
		}
		if full := Small(false, true); full != c.runsCI {
			t.Errorf("%+v: more than the small form: %t", c, full)
		}
		if soaks := Soak(false, true); soaks != (c.long == "all") {
			t.Errorf("%+v: soak size: %t", c, soaks)
		}
		if full := Size(false, true); full != (c.runsLong && !testing.Short() && !race) {
			t.Errorf("%+v: full size: %t", c, full)
		}
	}
}
