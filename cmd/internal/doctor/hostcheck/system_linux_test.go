package hostcheck

import (
	"testing"

	"golang.org/x/sys/unix"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

func TestOpenFiles(t *testing.T) {
	checkJudged(t, "open files", map[string]judged{
		"enough":           {openFiles(unix.Rlimit{Cur: 10_000, Max: 10_000}, nil), finding.Fine, "10000 at a time", ""},
		"one too few":      {openFiles(unix.Rlimit{Cur: 9_999, Max: 9_999}, nil), finding.Warning, "9999 at a time", "allow 10000 or more"},
		"a low soft limit": {openFiles(unix.Rlimit{Cur: 1024, Max: 524_288}, nil), finding.Fine, "524288 at a time", ""},
		// Without -H the shell shows the soft limit, which does not count.
		"not known": {openFiles(unix.Rlimit{}, errUnread), finding.Warning, errUnread.Error(), "ulimit -Hn"},
	})
}

func TestUDPBuffers(t *testing.T) {
	const advised, debian, advice = 7_500_000, 212_992, "net.core.rmem_max=7500000 net.core.wmem_max=7500000"
	checkJudged(t, "UDP buffers", map[string]judged{
		"as asked for":     {udpBuffers(7<<20, 7<<20, nil), finding.Fine, "7168 KiB to receive, 7168 KiB to send", ""},
		"as advised":       {udpBuffers(advised, advised, nil), finding.Fine, "7324 KiB", ""},
		"small to receive": {udpBuffers(debian, 7<<20, nil), finding.Warning, "208 KiB to receive", advice},
		"small to send":    {udpBuffers(7<<20, debian, nil), finding.Warning, "208 KiB to send", advice},
		"not known":        {udpBuffers(0, 0, errUnread), finding.Warning, errUnread.Error(), "check manually"},
	})
}

func TestTimeService(t *testing.T) {
	checkJudged(t, "clock", map[string]judged{
		"kept":                 {timeService(unix.TIME_OK, unix.STA_PLL, nil), finding.Fine, "kept in sync", ""},
		"before a leap second": {timeService(unix.TIME_INS, unix.STA_INS, nil), finding.Fine, "kept in sync", ""},
		"not synchronized":     {timeService(unix.TIME_OK, unix.STA_PLL|unix.STA_UNSYNC, nil), finding.Warning, "not synchronised", "chrony"},
		"a faulty clock":       {timeService(unix.TIME_ERROR, unix.STA_CLOCKERR, nil), finding.Warning, "not synchronised", "chrony"},
		"not known":            {timeService(-1, 0, errUnread), finding.Warning, errUnread.Error(), "timedatectl"},
	})
}

// This host may have any values. None of them fails the check.
func TestSystem_ReadsThisHost(t *testing.T) {
	if limit, err := fileLimit(); err != nil || limit.Max == 0 {
		t.Errorf("open files: %+v, %v", limit, err)
	}
	if receive, send, err := grantedBuffers(); err != nil || min(receive, send) <= 0 || max(receive, send) > enoughBuffer {
		t.Errorf("asked for %d, got %d and %d: %v", enoughBuffer, receive, send, err)
	}
	all := system(t.TempDir())
	for _, check := range []string{"open files", "UDP buffers", "clock"} {
		if f := find(t, all, check); f.State == finding.Failed {
			t.Errorf("%+v", f)
		}
	}
}
