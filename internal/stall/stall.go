// Package stall limits how long a transfer may go without progress, instead of how long it may
// take. The caller sets the limit on a context, and the code that moves the bytes reports to it.
// It also abandons calls that ignore their context.
package stall

import (
	"context"
	"errors"
	"io"
	"time"
)

// WithTimeout is like [context.WithTimeout], but the time starts again whenever [Progress] is
// called. The parent's deadline still applies.
func WithTimeout(parent context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	inner, cancel := context.WithCancelCause(parent)
	w := &watch{Context: parent, inner: inner, timeout: timeout, timer: time.AfterFunc(timeout, func() { cancel(errStalled) })}
	return w, func() {
		cancel(nil)
		w.timer.Stop()
	}
}

// Progress restarts the innermost [WithTimeout] of ctx, if there is one. Outer ones are not
// restarted, because a loop that repeats a successful call may be getting nowhere.
func Progress(ctx context.Context) {
	if w, ok := ctx.Value(watchKey{}).(*watch); ok && w.inner.Err() == nil {
		w.timer.Reset(w.timeout)
	}
}

var errStalled = errors.New("stalled")

type watchKey struct{}

// watch hides inner from package context, so that derived contexts also report a stall as
// [context.DeadlineExceeded] and not as a cancellation.
type watch struct {
	context.Context

	inner   context.Context
	timeout time.Duration
	timer   *time.Timer
}

func (w *watch) Done() <-chan struct{} { return w.inner.Done() }

func (w *watch) Err() error {
	err := w.inner.Err()
	if err != nil && errors.Is(context.Cause(w.inner), errStalled) {
		return context.DeadlineExceeded
	}
	return err
}

func (w *watch) Value(key any) any {
	if key == (watchKey{}) {
		return w
	}
	return w.Context.Value(key)
}

// AfterFunc saves package context a goroutine for each derived context.
func (w *watch) AfterFunc(f func()) (stop func() bool) { return context.AfterFunc(w.inner, f) }

// Reader returns a reader that calls moved whenever it has read bytes from r.
func Reader(r io.Reader, moved func()) io.Reader { return reader{r, moved} }

// ReadCloser is like [Reader] for the body of an HTTP message.
func ReadCloser(r io.ReadCloser, moved func()) io.ReadCloser {
	return struct {
		io.Reader
		io.Closer
	}{reader{r, moved}, r}
}

type reader struct {
	from  io.Reader
	moved func()
}

func (r reader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if n > 0 {
		r.moved()
	}
	return n, err
}

// pieceBytes takes about half a second on a connection with 300 ms of round trip and 2% loss.
const pieceBytes = 16 << 10

// Writer returns a writer that writes to w in small pieces, and calls next before each piece.
func Writer(w io.Writer, next func()) io.Writer { return writer{w, next} }

type writer struct {
	to   io.Writer
	next func()
}

func (w writer) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		var n int
		w.next()
		n, err = w.to.Write(p[written:min(written+pieceBytes, len(p))])
		written += n
	}
	return written, err
}
