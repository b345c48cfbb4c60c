package shipper

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// The backup leaves the smaller of these two amounts free. That is more than a node
// needs to keep leading and accepting rounds.
const (
	reserveBytes   = 4 << 30
	reserveDivisor = 10
)

// Reserving is a directory target that stops writing before its disk is full, because
// a data directory may be on the same disk.
type Reserving struct {
	objectstore.Store

	Dir       string
	FreeBytes func(dir string) (free, size uint64, err error)
}

// Put implements [objectstore.Store].
func (s Reserving) Put(ctx context.Context, name string, r io.Reader) error {
	budget, err := stall.Call(ctx, s.Dir, func() (*budgetReader, error) {
		free, size, err := s.FreeBytes(s.Dir)
		if err != nil || size == 0 { // some mounted stores report no size
			return nil, err
		}
		return &budgetReader{r, s.Dir, int64(free) - int64(min(reserveBytes, size/reserveDivisor))}, nil
	})
	if errors.Is(err, stall.ErrHangs) {
		return err
	}
	if budget != nil {
		r = budget
	}
	return s.Store.Put(ctx, name, r)
}

type budgetReader struct {
	from      io.Reader
	dir       string
	leftBytes int64
}

func (r *budgetReader) Read(b []byte) (int, error) {
	n, err := r.from.Read(b)
	if r.leftBytes -= int64(n); r.leftBytes < 0 {
		return 0, fmt.Errorf("the disk of %s is nearly full: enlarge it, or reduce backup.retention_hours", r.dir)
	}
	return n, err
}
