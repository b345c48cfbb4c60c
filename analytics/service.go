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

var (
	errFeed           = errors.New("cannot follow the feed")
	errRequestChanged = errors.New("the sink needs another stream")
)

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
	// Open creates the sink if Sink is nil. It is retried until it succeeds, so that a
	// misconfigured sink stops no other, and starts once it is repaired.
	Open func() (Sink, error)
	// Operator is as in FollowRequest.
	Operator string
	// FromHead makes a Starting sink omit the events from before its first start.
	FromHead bool
}

// ScopeOf returns the scope that a [Scoped] sink stores for an operator, or for all if it is "".
func ScopeOf(operator string) string {
	if operator == "" {
		return "all operators"
	}
	return "operator " + operator
}

func (p Pipeline) claimScope(ctx context.Context) error {
	sink, ok := p.Sink.(Scoped)
	if !ok {
		return nil
	}
	scope := ScopeOf(p.Operator)
	ctx, cancel := context.WithTimeout(ctx, sinkTimeout)
	defer cancel()
	stored, err := sink.ClaimScope(ctx, scope)
	if err == nil && stored != scope {
		return fmt.Errorf("the sink holds the events of %s, not of %s; use another directory, stream or webhook name", stored, scope)
	}
	return err
}

// balancesInterval is how often a sink is asked again, because events of other shards can change its need.
const balancesInterval = 30 * time.Second

func (p Pipeline) needsBalances(ctx context.Context, shard uint32) (bool, error) {
	sink, ok := p.Sink.(Accounting)
	if !ok {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, sinkTimeout)
	defer cancel()
	return sink.NeedsBalances(ctx, shard)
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
			var starts []*edgereelv1.Cursor
			for ctx.Err() == nil {
				shards := s.prepare(ctx, &p, &starts)
				s.copyShards(ctx, p, shards)
				wait.For(ctx, s.restartPause(p.Name))
			}
		})
	}
	work.Wait()
}

// restartPause gives the node that lists the shards time to learn of a new one. It is longer for
// a sink that keeps losing its data, so that refilling it does not keep the voters busy.
func (s *Service) restartPause(sink string) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, p := range s.progress {
		if key.sink == sink && p.keepsRepeating() {
			return maxBackoff
		}
	}
	return firstBackoff
}

// copyShards runs a pipeline until ctx is done, a shard is added or the sink is empty again.
func (s *Service) copyShards(ctx context.Context, p Pipeline, shards []uint32) {
	ctx, restart := context.WithCancel(ctx)
	defer restart()
	var work sync.WaitGroup
	if sink, ok := p.Sink.(Restating); ok && len(shards) > 0 {
		work.Go(func() { s.completeRestores(ctx, p, sink, shards) })
	}
	for _, shard := range shards {
		key := progressKey{p.Name, shard}
		work.Go(func() {
			defer restart()
			s.retry(ctx, key, func() error { return s.copyShard(ctx, p, key, len(shards)) })
		})
	}
	work.Wait()
}

// prepare opens and starts the sink, and returns all shards. It updates the starting points
// that this instance has seen in the sink.
func (s *Service) prepare(ctx context.Context, p *Pipeline, starts *[]*edgereelv1.Cursor) (shards []uint32) {
	starting := progressKey{sink: p.Name}
	s.mu.Lock()
	s.progress[starting] = cmp.Or(s.progress[starting], &progress{completeTo: time.Now()})
	s.mu.Unlock()
	s.retry(ctx, starting, func() (err error) {
		if p.Sink == nil {
			sink, err := p.Open()
			if err != nil {
				return fmt.Errorf("the sink is misconfigured: %w", err)
			}
			p.Sink = sink
		}
		if shards, err = p.Feed.Shards(ctx); err != nil {
			return fmt.Errorf("list the shards: %w", err)
		}
		if err = p.Sink.Prepare(ctx, shards); err != nil {
			return err
		}
		stored, err := p.start(ctx, shards, *starts)
		if err == nil {
			*starts = stored
		}
		return err
	})
	if ctx.Err() != nil {
		return nil
	}
	s.mu.Lock()
	since := s.progress[starting].completeTo
	for _, shard := range shards {
		delete(s.progress, starting)
		key := progressKey{p.Name, shard}
		s.progress[key] = cmp.Or(s.progress[key], &progress{completeTo: since})
	}
	s.mu.Unlock()
	for _, shard := range shards {
		s.noteStart(ctx, progressKey{p.Name, shard}, StartOf(*starts, shard).GetSeq())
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
		case errors.Is(err, ErrCursorMoved), errors.Is(err, errRequestChanged):
			s.update(key, (*progress).succeed)
		default:
			s.update(key, func(p *progress) { pause = p.fail(err) })
			s.log.WarnContext(ctx, "a sink is delayed", "sink", key.sink, "shard", key.shard, "error", err, "retry_in", pause)
		}
		wait.For(ctx, pause-rand.N(pause/4)) //nolint:gosec // jitter is not security sensitive
	}
}

// copyShard follows a shard from the sink's cursor until something fails. It holds one batch at a time.
// It returns nil if the sink is empty, or once the cluster has more than knownShards shards. It does
// not write that batch, so that no report counts a period as complete that lacks the new shard.
func (s *Service) copyShard(ctx context.Context, p Pipeline, key progressKey, knownShards int) error {
	call, cancel := context.WithTimeout(ctx, sinkTimeout)
	from, err := p.Sink.Cursor(call, key.shard)
	cancel()
	if errors.Is(err, ErrEmpty) {
		s.update(key, (*progress).repeat)
		s.log.WarnContext(ctx, "a sink has lost its data and is refilled", "sink", key.sink)
		return nil
	} else if err != nil {
		return fmt.Errorf("read the cursor: %w", err)
	}
	s.noteCondition(ctx, p.Sink, key)
	s.noteCursor(ctx, key, from.GetSeq())
	withBalances, err := p.needsBalances(ctx, key.shard)
	if err != nil {
		return err
	}
	claim, asked := sync.OnceValue(func() error { return p.claimScope(ctx) }), time.Now()
	for res, err := range p.Feed.Follow(ctx, &edgereelv1.FollowRequest{After: from, Operator: p.Operator, WithBalances: withBalances}) {
		if isPruned(err) {
			return fmt.Errorf("%w: the sink has stopped, because the cluster has pruned events after sequence %d that it lacks; "+
				"use an empty sink, or move a webhook past them with `edgereel analytics replay`: %w", errFeed, from.GetSeq(), err)
		} else if err != nil {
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
		if res.GetGap() != nil || res.GetRewind() != nil || res.GetBalances() != nil || time.Since(asked) > balancesInterval {
			asked = time.Now()
			if needs, err := p.needsBalances(ctx, key.shard); err != nil || needs != withBalances {
				return cmp.Or(err, errRequestChanged)
			}
		}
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
	s.update(key, func(p *progress) { p.writing(batch, pendingMS) })
	err := sink.Write(ctx, batch)
	if s.noteCondition(ctx, sink, key); err != nil {
		return err
	}
	pendingMS = oldestBufferedMS(sink, key.shard)
	s.update(key, func(p *progress) { p.wrote(batch, pendingMS) })
	if r := batch.GetRewind(); r != nil {
		s.log.WarnContext(ctx, "a restore has voided events", "sink", key.sink, "shard", key.shard, "from_seq", r.GetKeptSeq()+1, "to_seq", r.GetLostToSeq())
	}
	if g := batch.GetGap(); g != nil {
		s.log.WarnContext(ctx, "events were written off or pruned, and are missing", "sink", key.sink, "shard", key.shard, "from_seq", g.GetFromSeq(), "to_seq", g.GetToSeq())
	}
	return nil
}

func oldestBufferedMS(sink Sink, shard uint32) int64 {
	if b, ok := sink.(Buffering); ok {
		return b.OldestBufferedMS(shard)
	}
	return 0
}
