package analytics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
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
	started   time.Time

	mu       sync.Mutex
	progress map[progressKey]*progress
}

// New returns a service for pipelines with distinct names.
func New(log *slog.Logger, pipelines ...Pipeline) *Service {
	s := &Service{pipelines: pipelines, log: log, started: time.Now(), progress: map[progressKey]*progress{}}
	for _, p := range pipelines {
		s.progress[progressKey{sink: p.Name}] = &progress{completeTo: s.started}
	}
	return s
}

// Run copies events until ctx is done. It retries every failure.
func (s *Service) Run(ctx context.Context) {
	var work sync.WaitGroup
	for _, p := range s.pipelines {
		work.Go(func() {
			for _, shard := range s.prepare(ctx, p) {
				key := progressKey{p.Name, shard}
				work.Go(func() { s.retry(ctx, key, func() error { return s.copyShard(ctx, p, key) }) })
			}
		})
	}
	work.Wait()
}

func (s *Service) prepare(ctx context.Context, p Pipeline) (shards []uint32) {
	s.retry(ctx, progressKey{sink: p.Name}, func() (err error) {
		if shards, err = p.Feed.Shards(ctx); err != nil {
			return fmt.Errorf("list the shards: %w", err)
		}
		return p.Sink.Prepare(ctx, shards)
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, shard := range shards {
		delete(s.progress, progressKey{sink: p.Name})
		s.progress[progressKey{p.Name, shard}] = &progress{completeTo: s.started}
	}
	return shards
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
func (s *Service) copyShard(ctx context.Context, p Pipeline, key progressKey) error {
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
