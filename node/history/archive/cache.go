package archive

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/storage/journal"
)

const (
	cacheSlots = 8
	// cacheLifetime limits how long a cached segment can hide the loss of its object.
	cacheLifetime = 30 * time.Second
)

// cache holds recently downloaded segments, because the journal opens a segment for each
// record that it reads. A segment always uses the same slot, and a caller takes the slot
// while it downloads. That bounds both memory and concurrent downloads, and lets the
// readers of one segment share a download.
type cache struct {
	slots [cacheSlots]chan cached
	now   func() time.Time
}

type cached struct {
	digest  [32]byte
	data    []byte
	expires time.Time
}

func newCache(now func() time.Time) *cache {
	c := &cache{now: now}
	for i := range c.slots {
		c.slots[i] = make(chan cached, 1)
		c.slots[i] <- cached{}
	}
	return c
}

func (c *cache) get(ctx context.Context, ref journal.SegmentRef, download func(context.Context, journal.SegmentRef) ([]byte, error)) (data []byte, err error) {
	err = c.withSlot(ctx, ref, func(entry *cached) error {
		if entry.digest != ref.Digest || !c.now().Before(entry.expires) {
			fresh, err := download(ctx, ref)
			if err != nil {
				return err
			}
			*entry = cached{ref.Digest, fresh, c.now().Add(cacheLifetime)}
		}
		data = entry.data
		return nil
	})
	return data, err
}

func (c *cache) evict(ctx context.Context, ref journal.SegmentRef) error {
	return c.withSlot(ctx, ref, func(entry *cached) error {
		*entry = cached{}
		return nil
	})
}

func (c *cache) withSlot(ctx context.Context, ref journal.SegmentRef, use func(*cached) error) error {
	slot := c.slots[ref.Last/(ref.Last-ref.First+1)%cacheSlots]
	select {
	case <-ctx.Done():
		return ctx.Err()
	case entry := <-slot:
		defer func() { slot <- entry }()
		return use(&entry)
	}
}
