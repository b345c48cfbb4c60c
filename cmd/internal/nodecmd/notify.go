package nodecmd

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"
)

// This file sends readiness, watchdog and shutdown notifications to systemd,
// using the protocol of sd_notify(3).
//
// It does nothing unless NOTIFY_SOCKET is set. A failure to reach the supervisor never
// stops the service.

const (
	// interval is how often the service's state is polled.
	interval = time.Second
	// sendTimeout limits a write if the supervisor is not reading.
	sendTimeout = time.Second
)

// Service reports the health of a service. Ready and Live each return "" if their
// check passes, and otherwise the reason why it fails. Neither may block.
type Service struct {
	Ready, Live func() string
	// Sent, if set, receives the result of each notification.
	Sent func(error)
}

// Start sends notifications to systemd in the background. When ctx is done or the
// returned function is called, a last notification announces that the service is
// stopping. If Start returns an error, no notifications are sent.
func Start(ctx context.Context, getenv func(string) string, s Service) (end func(), err error) {
	path := getenv("NOTIFY_SOCKET")
	if path == "" {
		return func() {}, nil
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unixgram", path)
	if err != nil {
		return func() {}, fmt.Errorf("reach the supervisor: %w", err)
	}
	t := &notifier{Service: s, conn: conn, beat: beat(getenv)}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		t.run(ctx)
	}()
	return func() { cancel(); <-done }, nil
}

// beat returns the interval between watchdog pings, or 0 if the watchdog is disabled.
func beat(getenv func(string) string) time.Duration {
	limit, err := strconv.ParseInt(getenv("WATCHDOG_USEC"), 10, 64)
	if err != nil || limit <= 0 {
		return 0
	}
	return time.Duration(limit) * time.Microsecond / 3
}

// notifier tracks the notifications sent so far. Only the goroutine that calls
// notifier.run may use it.
type notifier struct {
	Service
	conn   net.Conn
	beat   time.Duration
	beaten time.Time
	ready  bool
	said   string
}

func (t *notifier) run(ctx context.Context) {
	defer t.conn.Close() //nolint:errcheck // there is nothing left to send
	every := interval
	if t.beat > 0 {
		every = min(every, t.beat)
	}
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		t.update(time.Now())
		select {
		case <-ctx.Done():
			t.send("STOPPING=1", "STATUS=stopping")
			return
		case <-tick.C:
		}
	}
}

// update sends any change of state, and a watchdog ping if one is due.
func (t *notifier) update(now time.Time) {
	var lines []string
	reason := t.Ready()
	if reason == "" && !t.ready {
		lines = append(lines, "READY=1")
	}
	status := "ready"
	if reason != "" {
		status = "not ready: " + strings.ReplaceAll(reason, "\n", " ")
	}
	if status != t.said {
		lines = append(lines, "STATUS="+status)
	}
	// Send the watchdog ping up to half a polling interval early. Otherwise timer
	// jitter could delay it by a whole interval.
	beats := t.beat > 0 && now.Sub(t.beaten) > t.beat-interval/2 && t.Live() == ""
	if beats {
		lines = append(lines, "WATCHDOG=1")
	}
	if len(lines) == 0 || !t.send(lines...) {
		return // a failed send is retried on the next tick
	}
	t.ready, t.said = t.ready || reason == "", status
	if beats {
		t.beaten = now
	}
}

func (t *notifier) send(lines ...string) bool {
	_ = t.conn.SetWriteDeadline(time.Now().Add(sendTimeout))
	_, err := t.conn.Write([]byte(strings.Join(lines, "\n")))
	if t.Sent != nil {
		t.Sent(err)
	}
	return err == nil
}
