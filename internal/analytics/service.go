package analytics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/util/wait"
)

const (
	firstBackoff = 250 * time.Millisecond
	maxBackoff   = time.Minute
	// standbyPause is how long an instance leaves a shard to a faster one.
	standbyPause = time.Second
	// sinkTimeout bounds one call to a sink.
	sinkTimeout = 10 * time.Minute
)

var errFeed = errors.New("cannot follow the feed")

// Feed is the cluster's change feed; see client.Feed.
type Feed interface {
	Shards(ctx context.Context) ([]uint32, error)
	Follow(ctx context.Context, request *edgereelv1.FollowRequest) iter.Seq2[*edgereelv1.FollowResponse, error]
}

// Pipeline connects a feed to a sink.
type Pipeline struct {
	Name string
	// Feed should have connections of its own, so that flow control cannot make one sink
	// wait for another.
	Feed Feed
	Sink Sink
	// Operator and FromHead are as in FollowRequest.
	Operator string
	FromHead bool
}

func (p Pipeline) claimScope(ctx context.Context) error {
	sink, ok := p.Sink.(Scoped)
	if !ok {
		return nil
	}
	scope := "all operators"
	if p.Operator != "" {
		scope = "operator " + p.Operator
	}
	ctx, cancel := context.WithTimeout(ctx, sinkTimeout)
	defer cancel()
	stored, err := sink.ClaimScope(ctx, scope)
	if err == nil && stored != scope {
		return fmt.Errorf("the sink holds the events of %s, not of %s; use another directory, stream or webhook name", stored, scope)
	}
	return err
}

// Service runs pipelines.
type Service struct {
	pipelines []Pipeline
	log       *slog.Logger

	mu       sync.Mutex
	progress map[progressKey]*progress
}

// New returns a service for pipelines with distinct names.
func New(log *slog.Logger, pipelines ...Pipeline) *Service {
	s := &Service{pipelines: pipelines, log: log, progress: map[progressKey]*progress{}}
	for _, p := range pipelines {
		s.progress[progressKey{sink: p.Name}] = &progress{completeTo: time.Now()}
	}
	return s
}

// Run copies events until ctx is done. It retries every failure.
func (s *Service) Run(ctx context.Context) {
	var work sync.WaitGroup
	for _, p := range s.pipelines {
		work.Go(func() {
			for ctx.Err() == nil {
				s.copyShards(ctx, p)
				wait.For(ctx, firstBackoff) // the node that lists the shards may not know the new one yet
			}
		})
	}
	work.Wait()
}

// copyShards runs a pipeline until ctx is done or a shard is added to the cluster.
func (s *Service) copyShards(ctx context.Context, p Pipeline) {
	shards, started := s.prepare(ctx, p)
	ctx, restart := context.WithCancel(ctx)
	defer restart()
	var work sync.WaitGroup
	for _, shard := range shards {
		key, own := progressKey{p.Name, shard}, p
		own.FromHead = p.FromHead && !AddedLater(shard, started)
		work.Go(func() {
			defer restart()
			s.retry(ctx, key, func() error { return s.copyShard(ctx, own, key, len(shards)) })
		})
	}
	work.Wait()
}

// AddedLater reports whether a shard is newer than all for which a consumer has a cursor. The
// consumer must read such a shard from its beginning, even if it started the others at the head.
func AddedLater(shard uint32, started []uint32) bool {
	return len(started) > 0 && shard > slices.Max(started)
}

// prepare returns all shards. With FromHead, it also returns those that have a cursor.
func (s *Service) prepare(ctx context.Context, p Pipeline) (shards, started []uint32) {
	starting := progressKey{sink: p.Name}
	s.mu.Lock()
	s.progress[starting] = cmp.Or(s.progress[starting], &progress{completeTo: time.Now()})
	s.mu.Unlock()
	s.retry(ctx, starting, func() (err error) {
		if shards, err = p.Feed.Shards(ctx); err != nil {
			return fmt.Errorf("list the shards: %w", err)
		}
		if err = p.Sink.Prepare(ctx, shards); err == nil && p.FromHead {
			started, err = shardsWithCursor(ctx, p.Sink, shards)
		}
		return err
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	since := s.progress[starting].completeTo
	for _, shard := range shards {
		delete(s.progress, starting)
		key := progressKey{p.Name, shard}
		s.progress[key] = cmp.Or(s.progress[key], &progress{completeTo: since})
	}
	return shards, started
}

func shardsWithCursor(ctx context.Context, sink Sink, shards []uint32) (started []uint32, _ error) {
	ctx, cancel := context.WithTimeout(ctx, sinkTimeout)
	defer cancel()
	for _, shard := range shards {
		cursor, err := sink.Cursor(ctx, shard)
		if err != nil {
			return nil, fmt.Errorf("read the cursor of shard %d: %w", shard, err)
		}
		if cursor.GetSeq() > 0 {
			started = append(started, shard)
		}
	}
	return started, nil
}

// retry repeats attempt until it succeeds or ctx is done.
func (s *Service) retry(ctx context.Context, key progressKey, attempt func() error) {
	for ctx.Err() == nil {
		err, pause := attempt(), standbyPause
		switch {
		case err == nil || ctx.Err() != nil:
			return
		case errors.Is(err, ErrCursorMoved):
			s.update(key, (*progress).succeed)
		default:
			s.update(key, func(p *progress) { pause = p.fail(err) })
			s.log.WarnContext(ctx, "a sink is delayed", "sink", key.sink, "shard", key.shard, "error", err, "retry_in", pause)
		}
		wait.For(ctx, pause-rand.N(pause/4)) //nolint:gosec // jitter is not security sensitive
	}
}

// copyShard follows a shard from the sink's cursor until something fails. It holds one batch at a time.
// It returns nil once the cluster has more than knownShards shards. It does not write that batch,
// so that no report counts a period as complete that lacks the new shard.
func (s *Service) copyShard(ctx context.Context, p Pipeline, key progressKey, knownShards int) error {
	call, cancel := context.WithTimeout(ctx, sinkTimeout)
	from, err := p.Sink.Cursor(call, key.shard)
	cancel()
	if err != nil {
		return fmt.Errorf("read the cursor: %w", err)
	}
	s.update(key, func(p *progress) { p.resume(from.GetSeq()) })
	claim := sync.OnceValue(func() error { return p.claimScope(ctx) })
	for res, err := range p.Feed.Follow(ctx, &edgereelv1.FollowRequest{After: from, Operator: p.Operator, FromHead: p.FromHead}) {
		if err != nil {
			return fmt.Errorf("%w: %w", errFeed, err)
		}
		if int(res.GetShardCount()) > knownShards {
			return nil
		}
		if err := claim(); err != nil { // only now has the cluster accepted the operator's name
			return err
		}
		if err := s.write(ctx, p.Sink, key, Batch{from, res}); err != nil {
			return err
		}
		from = res.GetCursor()
	}
	return errors.New("the feed has ended")
}

func (s *Service) write(ctx context.Context, sink Sink, key progressKey, batch Batch) error {
	ctx, cancel := context.WithTimeout(ctx, sinkTimeout)
	defer cancel()
	// An instance that always loses to another one learns the sink's lag here.
	pendingMS := oldestBufferedMS(sink, key.shard)
	if messages := batch.Messages(); len(messages) > 0 {
		pendingMS = cmp.Or(pendingMS, messages[0].GetTimeMs())
	}
	s.update(key, func(p *progress) { p.measureLag(batch, pendingMS) })
	if err := sink.Write(ctx, batch); err != nil {
		return err
	}
	pendingMS = oldestBufferedMS(sink, key.shard)
	s.update(key, func(p *progress) { p.wrote(batch, pendingMS) })
	if r := batch.GetRewind(); r != nil {
		s.log.WarnContext(ctx, "a restore has voided events", "sink", key.sink, "shard", key.shard, "from_seq", r.GetKeptSeq()+1, "to_seq", r.GetLostToSeq())
	}
	if g := batch.GetGap(); g != nil {
		s.log.WarnContext(ctx, "events were written off and are missing", "sink", key.sink, "shard", key.shard, "from_seq", g.GetFromSeq(), "to_seq", g.GetToSeq())
	}
	return nil
}

func oldestBufferedMS(sink Sink, shard uint32) int64 {
	if b, ok := sink.(Buffering); ok {
		return b.OldestBufferedMS(shard)
	}
	return 0
}
