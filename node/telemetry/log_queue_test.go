package telemetry_test

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/telemetry"
)

// badLog takes each line after a delay, or refuses it.
type badLog struct {
	delay  atomic.Int64
	closed atomic.Bool
	taken  bytes.Buffer
}

func (l *badLog) Write(line []byte) (int, error) {
	if <-time.After(time.Duration(l.delay.Load())); l.closed.Load() {
		return 0, syscall.EPIPE
	}
	return l.taken.Write(line)
}

func wantMetric(t *testing.T, tel *telemetry.Telemetry, line string) {
	t.Helper()
	response := httptest.NewRecorder()
	tel.AdminMux().ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	if !strings.Contains(response.Body.String(), "\n"+line+"\n") {
		t.Errorf("the metrics lack %s", line)
	}
}

func TestQueueLog_AccountsForEveryLine(t *testing.T) {
	const total = 3000
	for name, row := range map[string]struct {
		delay   time.Duration
		closed  bool
		failing int
	}{"slow": {delay: 20 * time.Millisecond}, "blocked": {delay: 4 * time.Second, failing: 1}, "closed": {closed: true, failing: 1}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				out := &badLog{}
				out.delay.Store(int64(row.delay))
				out.closed.Store(row.closed)
				tel, began := newTelemetry(t, telemetry.Config{QueueLog: true, LogOutput: out}), time.Now()
				for range total - 1 {
					tel.Log.Info("filler", "about", strings.Repeat("x", 1000))
				}
				if waited := time.Since(began); waited > 0 {
					t.Errorf("logging took %s", waited)
				}
				<-time.After(3500 * time.Millisecond)
				wantMetric(t, tel, fmt.Sprint(`edgereel_outside_failing{what="log"} `, row.failing))

				out.delay.Store(int64(20 * time.Millisecond))
				out.closed.Store(false)
				tel.Log.Error("the node is exiting")
				tel.FlushLog()
				written, dropped := lines(t, &out.taken), 0
				if last := written[len(written)-1]["msg"]; last != "the node is exiting" {
					t.Fatalf("the last line is %q", last)
				}
				for _, line := range written {
					if n, isNotice := line["lines"].(float64); isNotice {
						dropped += int(n)
					}
				}
				if kept := strings.Count(out.taken.String(), "filler") + 1; dropped == 0 || kept+dropped != total {
					t.Errorf("%d lines were written and %d reported as dropped, of %d", kept, dropped, total)
				}
				wantMetric(t, tel, fmt.Sprint("edgereel_log_dropped_lines_total ", dropped))
				wantMetric(t, tel, `edgereel_outside_failing{what="log"} 0`)
			})
		})
	}
}
