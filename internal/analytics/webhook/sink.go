// Package webhook delivers the change feed by the Standard Webhooks specification.
//
// A request and a cursor cannot be stored atomically, so delivery is at least once. An event
// is sent only after the receiver has accepted all earlier events of its shard.
package webhook

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/analytics"
	"github.com/edgereel/edgereel/internal/analytics/settings"
	"github.com/edgereel/edgereel/internal/util/objectstore"
)

const (
	// checkpointInterval bounds the deliveries that are repeated after a crash.
	checkpointInterval = time.Second
	leaseDuration      = 2 * requestTimeout
	closeTimeout       = 5 * time.Second
)

// alwaysSent lists the kinds without which a receiver could not trust the others.
var alwaysSent = []string{"rewind", "gap", "new_epoch", "clock_set_back"}

// Sink implements analytics.Sink.
type Sink struct {
	cfg      settings.Webhook
	receiver *receiver
	store    objectstore.Store
	instance string
	// shards is not modified after Prepare. Each value belongs to its shard's goroutine.
	shards map[uint32]*position
}

type position struct {
	shard uint32
	// stored is the state as of checked, and delivered is the cursor that has been reached since.
	stored    state
	checked   time.Time
	delivered string
}

// New returns a sink that keeps its cursors in store.
func New(cfg settings.Webhook, store objectstore.Store) (*Sink, error) {
	r, err := newReceiver(cfg)
	if err != nil {
		return nil, fmt.Errorf("webhook %s: %w", cfg.Name, err)
	}
	return &Sink{cfg: cfg, receiver: r, store: store, instance: rand.Text(), shards: map[uint32]*position{}}, nil
}

// Prepare implements analytics.Sink.
func (s *Sink) Prepare(_ context.Context, shards []uint32) error {
	for _, shard := range shards {
		if s.shards[shard] == nil {
			s.shards[shard] = &position{shard: shard}
		}
	}
	return nil
}

// Cursor implements analytics.Sink. It first saves the progress from before a failure.
func (s *Sink) Cursor(ctx context.Context, shard uint32) (*edgereelv1.Cursor, error) {
	p := s.shards[shard]
	if p.delivered != p.stored.Cursor {
		if err := s.checkpoint(ctx, p, leaseDuration); err != nil && !errors.Is(err, analytics.ErrCursorMoved) {
			return nil, err
		}
	}
	stored, err := loadState(ctx, s.store, s.cfg.Name, shard)
	if err != nil {
		return nil, err
	}
	*p = position{shard: shard, stored: stored, delivered: stored.Cursor}
	return api.ParseCursor(stored.Cursor)
}

// Write implements analytics.Sink.
func (s *Sink) Write(ctx context.Context, batch analytics.Batch) error {
	p := s.shards[batch.From.GetShard()]
	for _, e := range batch.Messages() {
		if len(s.cfg.Kinds) > 0 && !slices.Contains(s.cfg.Kinds, e.GetKind()) && !slices.Contains(alwaysSent, e.GetKind()) {
			continue
		}
		if err := s.checkpointIfDue(ctx, p); err != nil {
			return err
		}
		cursor := api.FormatCursor(batch.CursorAfter(e))
		if err := s.receiver.send(ctx, e, cursor); err != nil {
			return fmt.Errorf("deliver event %d:%d: %w", e.GetShard(), e.GetSeq(), err)
		}
		p.delivered = cursor
	}
	p.delivered = api.FormatCursor(batch.GetCursor())
	return s.checkpointIfDue(ctx, p)
}

func (s *Sink) checkpointIfDue(ctx context.Context, p *position) error {
	if time.Since(p.checked) < checkpointInterval {
		return nil
	}
	return s.checkpoint(ctx, p, leaseDuration)
}

// checkpoint saves the progress and takes the lease. It returns ErrCursorMoved if another
// instance is delivering, or if a replay was requested.
func (s *Sink) checkpoint(ctx context.Context, p *position, lease time.Duration) error {
	current, err := loadState(ctx, s.store, s.cfg.Name, p.shard)
	if err != nil {
		return err
	}
	left := time.Until(current.LeaseEnd)
	taken := current.Owner != s.instance && left > 0 && left < 2*leaseDuration // a longer lease is from a wrong clock
	if taken || current.Cursor != p.stored.Cursor || current.Replay != p.stored.Replay {
		return analytics.ErrCursorMoved
	}
	if current.Cursor != p.delivered || current.Owner != s.instance || (lease-left).Abs() > leaseDuration/3 {
		current.Cursor, current.Owner, current.LeaseEnd = p.delivered, s.instance, time.Now().Add(lease)
		if err := current.save(ctx, s.store, stateName(s.cfg.Name, p.shard)); err != nil {
			return err
		}
	}
	p.stored, p.checked = current, time.Now()
	return nil
}

// Close saves the progress and releases the leases. No other method may be running.
func (s *Sink) Close() (err error) {
	s.receiver.client.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	for _, p := range s.shards {
		if p.stored.Owner != s.instance {
			continue
		}
		if failed := s.checkpoint(ctx, p, 0); !errors.Is(failed, analytics.ErrCursorMoved) {
			err = errors.Join(err, failed)
		}
	}
	return err
}
