package leader

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/edgereel/edgereel/consensus"
	pause "github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

// In each tick, the sweep examines at most sweepWallets wallets and commits at most
// sweepOperations operations. A pass over a million idle wallets takes about seven minutes.
const (
	sweepTick       = 100 * time.Millisecond
	sweepWallets    = 256
	sweepOperations = 16
	// sweepRest is the pause after a pass, and between a follower's checks for leadership.
	sweepRest    = 10 * time.Second
	sweepTimeout = 10 * time.Second
	// A session is skipped for stuckRest if its work fails, or after sweepSteps steps.
	sweepSteps = 1000
	stuckRest  = 10 * time.Minute
)

var errLongRound = errors.New("the round did not end within the sweep's limit of steps")

// SweepMetrics receives the progress of [Service.Sweep].
type SweepMetrics interface {
	SessionExpired(shard uint32)
	RoundPlayedOut(shard uint32)
	SweepPassed(shard uint32)
	SweepStuck(shard uint32, sessions int)
}

// Sweep closes expired sessions and plays out abandoned rounds whenever leads reports true,
// until ctx ends. The ledger alone determines what is overdue, so the next leader continues
// the work without a handover.
func (s *Service) Sweep(ctx context.Context, leads func() bool, metrics SweepMetrics) {
	for pause.For(ctx, sweepRest) {
		w := &sweeper{service: s, metrics: metrics, busy: map[wallet.Ref]bool{}, stuck: map[wallet.Ref]time.Time{}, seen: map[wallet.Ref]bool{}}
		// Start at an arbitrary wallet, so that frequent failovers do not starve the last ones.
		s.cfg.Group.View(func(sh *wallet.Shard) {
			hash := sh.Head().Hash
			copy(w.cursor[:], hash[:])
		})
		for leads() && ctx.Err() == nil {
			pause.For(ctx, w.tick(ctx))
		}
		metrics.SweepStuck(s.cfg.Shard, 0)
	}
}

// sweeper is the state of the sweep during one period of leadership.
type sweeper struct {
	service *Service
	metrics SweepMetrics
	cursor  wallet.ID
	queue   []sweepJob
	// busy holds the sessions in queue, and stuck the time of each session's last failure.
	busy  map[wallet.Ref]bool
	stuck map[wallet.Ref]time.Time
	// seen holds the stuck sessions that the current pass has found to be still overdue.
	seen map[wallet.Ref]bool
}

type sweepJob struct {
	wallet.Overdue
	steps int
	done  bool
	err   error
}

// sweepCall returns a call with low priority that uses no operator's share of the queue.
func sweepCall() *Call { return &Call{Request: &emptypb.Empty{}} }

// tick does a bounded amount of work and returns the time until the next tick.
func (w *sweeper) tick(ctx context.Context) time.Duration {
	cfg := &w.service.cfg
	if w.service.fenced() != nil {
		return sweepRest
	}
	if cfg.Backlogged != nil && cfg.Backlogged() || cfg.Admit != nil && !cfg.Admit(sweepCall().Request) {
		return sweepTick
	}
	if len(w.queue) < sweepOperations {
		w.scan()
	}
	if len(w.queue) == 0 && w.cursor.IsZero() {
		return sweepRest
	}
	count := min(len(w.queue), sweepOperations)
	batch := w.queue[:count]
	w.queue = w.queue[count:]
	var running sync.WaitGroup
	for i := range batch {
		running.Go(func() { batch[i].err = w.advance(ctx, &batch[i]) })
	}
	running.Wait()
	for _, job := range batch {
		w.settle(ctx, job)
	}
	return sweepTick
}

// scan queues the overdue sessions of the next wallets.
func (w *sweeper) scan() {
	cfg := &w.service.cfg
	var found []wallet.Overdue
	cfg.Group.View(func(sh *wallet.Shard) { found, w.cursor = sh.FindOverdue(w.cursor, sweepWallets) })
	for _, due := range found {
		failed, stuck := w.stuck[due.Session]
		if stuck {
			w.seen[due.Session] = true
		}
		if !w.busy[due.Session] && (!stuck || cfg.Now().Sub(failed) >= stuckRest) {
			w.queue, w.busy[due.Session] = append(w.queue, sweepJob{Overdue: due}), true
		}
	}
	if w.cursor.IsZero() {
		maps.DeleteFunc(w.stuck, func(session wallet.Ref, _ time.Time) bool { return !w.seen[session] })
		clear(w.seen)
		w.metrics.SweepStuck(cfg.Shard, len(w.stuck))
		w.metrics.SweepPassed(cfg.Shard)
	}
}

// advance commits a job's next operation.
func (w *sweeper) advance(ctx context.Context, job *sweepJob) error {
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	s := w.service
	if job.Round == 0 {
		res, err := s.expireSession(ctx, sweepCall(), job.Session, "the session expired")
		if job.done = true; err == nil && !res.Repeat {
			w.metrics.SessionExpired(s.cfg.Shard)
		}
		return err
	}
	if job.steps++; job.steps > sweepSteps {
		return errLongRound
	}
	res, err := s.playOutStep(ctx, sweepCall(), wallet.Ref{Wallet: job.Session.Wallet, Number: job.Round})
	if err == nil && !res.RoundOpen {
		if job.Round = 0; !res.Repeat {
			w.metrics.RoundPlayedOut(s.cfg.Shard)
		}
	}
	return err
}

// settle queues a job again, drops it, or sets it aside as stuck.
func (w *sweeper) settle(ctx context.Context, job sweepJob) {
	if job.err == nil && !job.done {
		w.queue = append(w.queue, job)
		return
	}
	delete(w.busy, job.Session)
	if !isStuck(job.err) || ctx.Err() != nil {
		return
	}
	cfg := &w.service.cfg
	if _, known := w.stuck[job.Session]; !known {
		cfg.Logger.WarnContext(ctx, "cannot end an overdue session; if it has a round, resolve that with `edgereel round resolve`",
			"shard", cfg.Shard, "session", job.Session.String(), "has_round", job.Round != 0, "error", job.err)
	}
	w.stuck[job.Session], w.seen[job.Session] = cfg.Now(), true
}

// isStuck reports whether err is a problem of one session, as opposed to overload, a change
// of leader or a player who has returned.
func isStuck(err error) bool {
	if failed, ok := errors.AsType[*consensus.Error](err); ok {
		return failed.Code == consensus.CodeNotReady || failed.Code == consensus.CodeInternal
	}
	return err != nil && !isCode(err, wallet.CodeRoundNotFrozen) && !isCode(err, wallet.CodeUnknownRound) && !isCode(err, wallet.CodeRoundOpen)
}
