package stall

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	// FileTimeout is how long a small file may take to read.
	FileTimeout = 5 * time.Second
	// grace is how long a call may take to notice that its context is done.
	grace = time.Second
	// maxAbandoned limits the hanging calls to one place. Each can occupy a thread, and Go ends a
	// process that has 10,000.
	maxAbandoned = 32
)

// ErrHangs means that a call was abandoned, or was not made because too many earlier ones still hang.
var ErrHangs = errors.New("does not respond")

// abandoned counts the hanging calls by place. Like the limit on threads, it is process-wide.
var abandoned = struct {
	sync.Mutex

	calls map[string]int
}{calls: map[string]int{}}

func addAbandoned(place string, n int) int {
	abandoned.Lock()
	defer abandoned.Unlock()
	n += abandoned.calls[place]
	if abandoned.calls[place] = n; n == 0 {
		delete(abandoned.calls, place)
	}
	return n
}

// Call runs a call that may ignore ctx, such as a read from a hung mount, and abandons it shortly
// after ctx is done. An abandoned call may finish later, so it must share no memory with its caller.
// place is the path or URL that it uses.
func Call[T any](ctx context.Context, place string, call func() (T, error)) (none T, _ error) {
	if addAbandoned(place, 0) >= maxAbandoned {
		return none, fmt.Errorf("%s %w, and %d earlier calls still wait for it; if it works again, restart the process", place, ErrHangs, maxAbandoned)
	}
	var value T
	done := make(chan error, 1)
	go func() {
		found, _ := hooks.Load(place)
		if hook, ok := found.(func()); ok {
			hook()
		}
		var err error
		value, err = call()
		done <- err
	}()
	select {
	case err := <-done:
		return value, err
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return value, err
	case <-time.After(grace):
	}
	addAbandoned(place, 1)
	go func() {
		<-done //nolint:errcheck // its caller has left
		addAbandoned(place, -1)
	}()
	return none, fmt.Errorf("%s %w: %w", place, ErrHangs, ctx.Err())
}

// Do is [Call] for a call without a result.
func Do(ctx context.Context, place string, call func() error) error {
	_, err := Call(ctx, place, func() (struct{}, error) { return struct{}{}, call() })
	return err
}

// OnFile is [Call] with the limit [FileTimeout].
func OnFile[T any](ctx context.Context, path string, call func() (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, FileTimeout-grace)
	defer cancel()
	return Call(ctx, path, call)
}

// hooks maps a place to the function of Intercept.
var hooks sync.Map

// Intercept runs hook before each call to a place, until stop is called. It lets a test hang a
// path in virtual time, which a blocked system call would stop.
func Intercept(place string, hook func()) (stop func()) {
	hooks.Store(place, hook)
	return func() { hooks.Delete(place) }
}
