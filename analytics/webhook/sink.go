// Package webhook delivers the change feed by the Standard Webhooks specification, and lets
// brands operate their webhooks.
//
// A request and a cursor cannot be stored atomically, so delivery is at least once. An event
// is sent only after all earlier events of its shard were accepted or stored as dead letters.
package webhook

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/objectstore"
)

const (
	// checkpointInterval bounds the deliveries that are repeated after a crash.
	checkpointInterval = time.Second
	leaseDuration      = 2 * requestTimeout
	closeTimeout       = 5 * time.Second
	// maxLag is how old an undelivered event can be before its shard counts as behind.
	maxLag = time.Minute
	// leasePause is longer than an instance usually takes from reading a free lease to writing it.
	leasePause = 250 * time.Millisecond
)

// Sink implements analytics.Sink, analytics.Starting and analytics.Reporting.
type Sink struct {
	cfg      settings.Webhook
	receiver *receiver
	files    files
	instance string
	// shards is not modified after Prepare. Each value belongs to its shard's goroutine.
	shards map[uint32]*position
}

type position struct {
	shard uint32
	// stored is the state as of checked, and state has the progress since then.
	stored, state state
	checked       time.Time
	// seq is the sequence of the cursor.
	seq      uint64
	disabled bool

	// letters maps the names of the dead letters to their sequences. It is nil until this
	// instance has the lease, and has loaded it together with the fields below.
	letters    map[string]uint64
	requests   []string
	log        []delivery
	logChanged bool
}

// New returns a sink that keeps its state in store.
func New(cfg settings.Webhook, store objectstore.Store) (*Sink, error) {
	r, err := newReceiver(cfg)
	if err != nil {
		return nil, fmt.Errorf("webhook %s: %w", cfg.Name, err)
	}
	return &Sink{cfg: cfg, receiver: r, files: filesOf(store, cfg.Name), instance: rand.Text(), shards: map[uint32]*position{}}, nil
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
	if p.state != p.stored || p.logChanged {
		if err := s.checkpoint(ctx, p, leaseDuration); err != nil && !errors.Is(err, analytics.ErrCursorMoved) {
			return nil, err
		}
	}
	stored, err := s.files.state(ctx, shard)
	if err != nil {
		return nil, err
	}
	c, err := s.files.control(ctx)
	if err != nil {
		return nil, err
	}
	*p = position{shard: shard, stored: stored, state: stored, seq: seqOf(stored.Cursor), disabled: c.disables(s.receiver.url)}
	return api.ParseCursor(stored.Cursor)
}

// Condition implements analytics.Reporting.
func (s *Sink) Condition(shard uint32) analytics.Condition {
	p := s.shards[shard]
	c := analytics.Condition{Replays: p.state.Replays, SkippedSeqs: p.state.SkippedSeqs, DeadLetters: p.state.DeadLetters, MaxLag: maxLag}
	if p.letters != nil {
		c.DeadLetters = uint64(len(p.letters))
	}
	switch d := p.state.Failing; {
	case p.disabled:
		c.Failure = errDisabled.Error()
	case d.Status != 0:
		c.Failure = fmt.Sprintf("deliver event %d:%d: the receiver responded with status %d", d.Shard, d.Seq, d.Status)
	case d.ID != "":
		c.Failure = fmt.Sprintf("deliver event %d:%d: %s", d.Shard, d.Seq, d.Reason)
	}
	return c
}

func (s *Sink) checkpointIfDue(ctx context.Context, p *position) error {
	if time.Since(p.checked) < checkpointInterval {
		return nil
	}
	return s.checkpoint(ctx, p, leaseDuration)
}

// checkpoint saves the progress, takes the lease and learns of commands. It returns
// ErrCursorMoved if another instance is delivering, or if a replay was requested.
func (s *Sink) checkpoint(ctx context.Context, p *position, lease time.Duration) error {
	current, err := s.files.state(ctx, p.shard)
	if errors.Is(err, analytics.ErrEmpty) {
		return analytics.ErrCursorMoved
	} else if err != nil {
		return err
	}
	if p.logChanged {
		if err := s.files.save(ctx, logName(p.shard), p.log); err != nil {
			return err
		}
		p.logChanged = false
	}
	left := time.Until(current.LeaseEnd)
	taken := current.Owner != s.instance && left > 0 && left < 2*leaseDuration // a longer lease is from a wrong clock
	if taken || current.Cursor != p.stored.Cursor || current.Replay != p.stored.Replay || current.Owner != p.stored.Owner {
		return analytics.ErrCursorMoved
	}
	if err := s.refresh(ctx, p); err != nil {
		return err
	}
	if p.state != p.stored || current.Owner != s.instance || lease == 0 || (lease-left).Abs() > leaseDuration/3 {
		next := p.state
		next.Owner, next.LeaseEnd = s.instance, time.Now().Add(lease)
		if err := s.files.save(ctx, stateName(p.shard), next); err != nil {
			return err
		}
		if current.Owner != s.instance {
			if err := s.confirmLease(ctx, p); err != nil {
				return err
			}
		}
		p.state = next
	}
	p.stored, p.checked = p.state, time.Now()
	return nil
}

// confirmLease lets only one of the instances continue that have taken a lease at the same moment.
// The other one's later writes would move the cursor back.
func (s *Sink) confirmLease(ctx context.Context, p *position) error {
	if !wait.For(ctx, leasePause) {
		return ctx.Err()
	}
	var written state
	if err := s.files.load(ctx, stateName(p.shard), &written); err != nil || written.Owner == s.instance {
		return err
	}
	return analytics.ErrCursorMoved
}

// refresh reads what commands and earlier owners of the shard have stored.
func (s *Sink) refresh(ctx context.Context, p *position) error {
	c, err := s.files.control(ctx)
	if err != nil {
		return err
	}
	if p.letters == nil || c.Revision != p.state.Revision {
		if p.requests, err = s.files.list(ctx, requestDirOf(p.shard)); err != nil {
			return err
		}
	}
	if p.letters == nil {
		names, err := s.files.list(ctx, deadDirOf(p.shard))
		if err = cmp.Or(err, s.files.load(ctx, logName(p.shard), &p.log)); err != nil {
			return err
		}
		p.letters = map[string]uint64{}
		for _, name := range names {
			_, p.letters[name], _ = parseLetterName(name)
		}
	}
	if c.Revision != p.state.Revision {
		p.state.Revision, p.state.RetryAfter = c.Revision, time.Time{}
	}
	p.disabled, p.state.DeadLetters = c.disables(s.receiver.url), uint64(len(p.letters))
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
		if failure := s.checkpoint(ctx, p, 0); !errors.Is(failure, analytics.ErrCursorMoved) {
			err = errors.Join(err, failure)
		}
	}
	return err
}
