// Package feed serves the change feed from this node's journals.
//
// It sends only records whose chain hash a quorum of the voters has confirmed, so a diverged
// replica cannot put a wrong event into a consumer's store. It polls the journal, so applying
// an entry never waits for a consumer.
package feed

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/mesh/relay"
)

const (
	// pollInterval trades delay for the voters' CPU time: each poll that finds records asks a quorum.
	pollInterval      = 250 * time.Millisecond
	heartbeatInterval = 2 * time.Second
	// streamLifetime makes a consumer call again, so that a change to its operator's
	// networks or signing keys takes effect.
	streamLifetime = 5 * time.Minute
	// maxStreams limits the streams of one operator's tokens on one shard.
	maxStreams = 128
)

// Config configures a Service.
type Config struct {
	// Shards lists all shards of the cluster. Replica returns this node's replica, or nil.
	Shards  func() []uint32
	Replica func(shard uint32) *Replica
	// Trouble describes why a replica is out of service, or returns "".
	Trouble func(shard uint32) string
	Claims  func(context.Context) token.Claims
}

// Service implements FeedService.
type Service struct {
	cfg      Config
	draining context.Context
	drain    context.CancelFunc
	// catchingUp is a semaphore that limits reading old records and counting balances to a quarter of the CPUs.
	catchingUp chan struct{}

	mu      sync.Mutex
	streams map[streamKey]int
}

type streamKey struct {
	operator string
	shard    uint32
}

// New returns a Service.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg, catchingUp: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/4)), streams: map[streamKey]int{}}
	s.draining, s.drain = context.WithCancel(context.Background())
	return s
}

// Drain ends all streams, which would otherwise delay a shutdown.
func (s *Service) Drain() { s.drain() }

// DescribeFeed lists the shards.
func (s *Service) DescribeFeed(ctx context.Context, _ *edgereelv1.DescribeFeedRequest) (*edgereelv1.DescribeFeedResponse, error) {
	operator, err := s.scope(ctx, "")
	return &edgereelv1.DescribeFeedResponse{Shards: s.cfg.Shards(), Operator: operator}, err
}

// scope returns the operator whose events the caller gets, or "" for all.
func (s *Service) scope(ctx context.Context, requested string) (string, error) {
	claims := s.cfg.Claims(ctx)
	if claims.AuditsCluster() {
		return requested, nil
	}
	if claims.Operator == "" || requested != "" && requested != claims.Operator {
		return "", api.Refuse("wrong_role", "the token is limited to operator %s", claims.Operator)
	}
	return claims.Operator, nil
}

// Follow streams the events of one shard.
func (s *Service) Follow(ctx context.Context, req *edgereelv1.FollowRequest, stream edgereelv1connect.FeedServiceFollowServerStream) error {
	return s.follow(ctx, req, stream.Send)
}

func (s *Service) follow(ctx context.Context, req *edgereelv1.FollowRequest, send func(*edgereelv1.FollowResponse) error) error {
	operator, err := s.scope(ctx, req.GetOperator())
	if err != nil {
		return err
	}
	shard := req.GetAfter().GetShard()
	replica := s.cfg.Replica(shard)
	if replica == nil {
		return &relay.NoReplicaError{Shard: shard}
	}
	key := streamKey{s.cfg.Claims(ctx).Operator, shard}
	defer s.count(key, -1)
	if s.count(key, 1) > maxStreams {
		return api.Refuse("overloaded", "%s already has %d streams of shard %d on this node", key.operator, maxStreams, shard)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.draining, cancel)()
	err = s.stream(ctx, &reader{replica: replica, shard: shard, operator: operator, withOutput: req.GetWithOutput(), wantsBalances: req.GetWithBalances()}, req, send)
	if errors.Is(err, context.Canceled) && s.draining.Err() != nil {
		return api.Refuse("draining", "the node is shutting down")
	}
	if err != nil && s.cfg.Replica(shard) != replica {
		return api.Refuse("not_here", "shard %d has moved to another node", shard)
	}
	return err
}

func (s *Service) count(key streamKey, change int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.streams[key] += change; s.streams[key] == 0 {
		delete(s.streams, key)
	}
	return s.streams[key]
}

func (s *Service) stream(ctx context.Context, r *reader, req *edgereelv1.FollowRequest, send func(*edgereelv1.FollowResponse) error) error {
	var sent time.Time
	for began := time.Now(); time.Since(began) < streamLifetime && ctx.Err() == nil; {
		if s.cfg.Replica(r.shard) != r.replica {
			return errors.New("the replica is closed")
		}
		if s.cfg.Trouble(r.shard) != "" {
			return api.Refuse("unavailable", "this node's replica of shard %d has diverged or stalled", r.shard)
		}
		confirmed, err := r.replica.confirmedSeq(ctx)
		if err != nil {
			return err
		}
		res := &edgereelv1.FollowResponse{}
		if sent.IsZero() {
			if res.Rewind, err = r.seek(req, confirmed); err != nil {
				return err
			}
		}
		before := r.seq
		if res.GetRewind() == nil {
			if err := s.fill(ctx, r, res, confirmed); err != nil {
				return err
			}
		}
		if r.seq != before || res.GetBalances() != nil || time.Since(sent) >= heartbeatInterval {
			res.Cursor, res.WatermarkMs, res.Seamless = r.cursor(), r.timeMS, r.period.take(r.timeMS)
			res.HeadSeq, _ = r.replica.Journal.Last()
			res.ShardCount = uint32(len(s.cfg.Shards()))
			if err := send(res); err != nil || res.GetSeamless().GetEnded() {
				return err
			}
			sent = time.Now()
		}
		if r.seq >= confirmed && !res.GetBalances().GetMore() {
			wait.For(ctx, pollInterval)
		}
	}
	return ctx.Err()
}

// fill adds what comes next to a response, if anything does.
func (s *Service) fill(ctx context.Context, r *reader, res *edgereelv1.FollowResponse, confirmed uint64) (err error) {
	r.confirmed = confirmed
	behind := confirmed > r.seq+batchRecords
	counts := r.wantsBalances && r.balances == nil && !behind
	if behind || counts {
		select {
		case s.catchingUp <- struct{}{}:
			defer func() { <-s.catchingUp }()
		case <-time.After(heartbeatInterval): // the holder may be waiting for the archive
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if counts {
		if r.balances, err = r.countBalances(); err != nil {
			return err
		}
	}
	switch b := r.balances; {
	case b == nil:
	case b.head.Seq > r.seq:
		confirmed = min(confirmed, b.head.Seq)
	case b.head.Seq < r.seq || b.head.Hash != r.hash: // the state lags behind the journal
		r.balances = nil
	default:
		if res.Balances = b.nextPage(); !res.GetBalances().GetMore() {
			r.wantsBalances, r.balances = false, nil
		}
		return nil
	}
	if r.seq >= confirmed {
		return nil
	}
	return r.read(res, min(confirmed, r.seq+batchRecords))
}
