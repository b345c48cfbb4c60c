package objectstore

import (
	"context"
	"io"
	"iter"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
)

// closeTimeout is how long a reader waits for its file to close.
const closeTimeout = time.Second

// Detached is a [Ranged] store whose calls end with their context, even if a mount or a file of
// credentials hangs. Like a request that has timed out, an abandoned call may still take effect.
type Detached struct {
	// Place is the result of String.
	Place string
	// Open returns the store, and may hang too. It is called for each use.
	Open func() (Ranged, error)
	// Release implements Close, if it is set.
	Release func() error
}

// Detached returns the directory as a store that cannot block its callers.
func (d Dir) Detached() Detached {
	return Detached{Place: d.Root, Open: func() (Ranged, error) { return d, nil }}
}

func detach[T any](ctx context.Context, d Detached, call func(Ranged) (T, error)) (T, error) {
	return stall.Call(ctx, d.Place, func() (none T, _ error) {
		store, err := d.Open()
		if err != nil {
			return none, err
		}
		return call(store)
	})
}

func (d Detached) do(ctx context.Context, call func(Ranged) error) error {
	_, err := detach(ctx, d, func(s Ranged) (struct{}, error) { return struct{}{}, call(s) })
	return err
}

func (d Detached) String() string { return d.Place }

// Close implements [Store].
func (d Detached) Close() error {
	if d.Release == nil {
		return nil
	}
	return d.Release()
}

// Put implements [Store]. It does not use r after it has returned.
func (d Detached) Put(ctx context.Context, name string, r io.Reader) error {
	lent := make(lentReader, 1)
	lent <- r
	defer func() { <-lent; close(lent) }()
	return d.do(ctx, func(s Ranged) error { return s.Put(ctx, name, lent) })
}

// lentReader holds a reader, except during a Read. Its owner takes the reader back and closes it.
type lentReader chan io.Reader

func (l lentReader) Read(b []byte) (int, error) {
	r, ok := <-l
	if !ok {
		return 0, io.ErrClosedPipe
	}
	defer func() { l <- r }()
	return r.Read(b)
}

// Get implements [Store].
func (d Detached) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	body, err := detach(ctx, d, func(s Ranged) (io.ReadCloser, error) { return s.Get(ctx, name) })
	if err != nil {
		return nil, err
	}
	return &detachedReader{ctx: ctx, place: d.Place, body: body}, nil
}

type detachedReader struct {
	ctx    context.Context
	place  string
	body   io.ReadCloser
	buffer []byte
	// err is final, because an abandoned read may still write to the buffer.
	err error
}

func (r *detachedReader) Read(b []byte) (n int, _ error) {
	if r.err != nil {
		return 0, r.err
	}
	r.buffer = slices.Grow(r.buffer, len(b))
	own := r.buffer[:len(b)]
	n, r.err = stall.Call(r.ctx, r.place, func() (int, error) { return r.body.Read(own) })
	return copy(b, own[:n]), r.err
}

func (r *detachedReader) Close() error {
	ctx, cancel := context.WithTimeout(r.ctx, closeTimeout)
	defer cancel()
	return stall.Do(ctx, r.place, r.body.Close)
}

// ReadRange implements [Ranged].
func (d Detached) ReadRange(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	return detach(ctx, d, func(s Ranged) ([]byte, error) { return s.ReadRange(ctx, name, offset, length) })
}

// Stat implements [Store].
func (d Detached) Stat(ctx context.Context, name string) (Object, error) {
	return detach(ctx, d, func(s Ranged) (Object, error) { return s.Stat(ctx, name) })
}

// Dirs implements [Store].
func (d Detached) Dirs(ctx context.Context, prefix string) ([]string, error) {
	return detach(ctx, d, func(s Ranged) ([]string, error) { return s.Dirs(ctx, prefix) })
}

// Delete implements [Store].
func (d Detached) Delete(ctx context.Context, name string) error {
	return d.do(ctx, func(s Ranged) error { return s.Delete(ctx, name) })
}

// List implements [Store].
func (d Detached) List(ctx context.Context, prefix, after string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		objects, ended := make(chan Object), make(chan error, 1)
		go func() {
			ended <- d.do(ctx, func(s Ranged) error { return send(ctx, s.List(ctx, prefix, after), objects) })
		}()
		for {
			select {
			case object := <-objects:
				if !yield(object, nil) {
					return
				}
			case err := <-ended:
				if err != nil {
					yield(Object{}, err)
				}
				return
			}
		}
	}
}

func send(ctx context.Context, listing iter.Seq2[Object, error], to chan<- Object) error {
	for object, err := range listing {
		if err != nil {
			return err
		}
		select {
		case to <- object:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
