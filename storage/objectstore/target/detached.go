package target

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// OpenDetached is like Open, for a node, which must start and stop while the target or one of
// its files hangs. If ca_file does not respond, the first use reads it again.
func OpenDetached(cfg objectstore.Target) (objectstore.Ranged, error) {
	var opened atomic.Pointer[fullStore]
	open := func() (objectstore.Ranged, error) {
		if opened.Load() == nil {
			store, err := stall.OnFile(context.Background(), cfg.CAFile, func() (fullStore, error) { return openFull(cfg) })
			if err != nil {
				return nil, err
			}
			opened.CompareAndSwap(nil, &store)
		}
		return *opened.Load(), nil
	}
	if _, err := open(); err != nil && !errors.Is(err, stall.ErrHangs) {
		return nil, err
	}
	release := func() error {
		if store := opened.Load(); store != nil {
			return (*store).Close()
		}
		return nil
	}
	place := cfg.URL
	if bucket, prefix, ok := cfg.S3(); ok {
		place = (&s3{bucket: bucket, prefix: prefix}).String()
	}
	return objectstore.Detached{Place: place, Open: open, Release: release}, nil
}
