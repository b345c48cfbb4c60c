package transport

import (
	"time"

	"golang.org/x/sys/unix"
)

// preciseSleep sleeps for d with a precision of tens of microseconds.
func preciseSleep(d time.Duration) {
	ts := unix.NsecToTimespec(d.Nanoseconds())
	_ = unix.Nanosleep(&ts, nil) // a signal may end the sleep early; the caller rechecks the time
}
