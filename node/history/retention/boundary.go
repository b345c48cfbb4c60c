package retention

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/storage/journal"
)

// partialMoveEveryMS limits the moves of a boundary that is held back, because each one replicates
// the trust record and adds to the audit log.
const partialMoveEveryMS = dayMS / 2

// survey is what a shard's voters say about pruning it.
type survey struct {
	voters []string
	// safeSeq is the furthest boundary that all of them accept.
	safeSeq   uint64
	obstacles []string
	deleting  []string
}

// survey asks a shard's voters how far they could prune before a cutoff.
func (s *Service) survey(ctx context.Context, r keystore.Retention, shard uint32, cutoffMS int64) survey {
	found := survey{voters: s.cfg.Voters(shard), safeSeq: math.MaxUint64}
	if len(found.voters) == 0 {
		return survey{obstacles: []string{"the shard's voters are not known"}}
	}
	// A copy may share the archive of a cluster that has placed a hold since.
	if s.cfg.Sidelined() && cutoffMS != 0 {
		cutoffMS, found.safeSeq, found.obstacles = 0, 0, []string{"this cluster is a test copy or refuses writes"}
	}
	answers, errs := make([]answer, len(found.voters)), make([]error, len(found.voters))
	var asking sync.WaitGroup
	for i, voter := range found.voters {
		asking.Go(func() {
			answers[i], errs[i] = s.ask(ctx, voter, question{Shard: shard, TermDays: r.TermDays, CutoffMS: cutoffMS})
		})
	}
	asking.Wait()
	for i, a := range answers {
		found.safeSeq, found.obstacles = min(found.safeSeq, a.SafeSeq), append(found.obstacles, a.Obstacles...)
		if errs[i] != nil {
			found.obstacles = append(found.obstacles, fmt.Sprintf("%s did not respond: %v", found.voters[i], errs[i]))
		} else if a.DeletedSeq < r.Boundaries[shard].Seq {
			found.deleting = append(found.deleting, found.voters[i])
		}
	}
	return found
}

// attempt schedules the moves of one shard's boundary.
type attempt struct {
	cutoffMS int64
	done     bool
	pause    time.Duration
	after    time.Time
	// failing is set once the backoff has reached its limit, because brief obstacles are normal.
	failing bool
}

// Run moves the boundaries while this node leads the registry, until ctx is done.
func (s *Service) Run(ctx context.Context) {
	attempts := map[uint32]attempt{}
	for wait.Next(ctx, tick) {
		r := s.cfg.Record.Retention()
		moves := r.TermDays != 0 && s.cfg.Leads() && !s.cfg.Sidelined()
		for _, shard := range s.cfg.Shards() {
			var a attempt
			if cutoffMS, _ := cutoff(r, shard, s.cfg.Now().UnixMilli()); moves && cutoffMS != 0 {
				a = s.try(ctx, shard, cutoffMS, attempts[shard])
			}
			if a.failing != attempts[shard].failing {
				s.cfg.Report(shard, stepAgree, a.failing)
			}
			attempts[shard] = a
		}
	}
}

// try advances a shard's boundary if an attempt is due, and schedules the next one.
func (s *Service) try(ctx context.Context, shard uint32, cutoffMS int64, a attempt) attempt {
	if a.cutoffMS != cutoffMS {
		a = attempt{cutoffMS: cutoffMS, pause: tick, failing: a.failing}
	}
	if a.done || time.Now().Before(a.after) {
		return a
	}
	err := s.advance(ctx, shard, cutoffMS)
	if err == nil {
		return attempt{cutoffMS: cutoffMS, done: true}
	}
	if a.pause < maxRetryPause && 2*a.pause >= maxRetryPause {
		a.failing = true
		s.cfg.Log.WarnContext(ctx, "history past the retention term is held back; run `edgereel ledger retention show`", "shard", shard, "error", err)
	}
	a.after, a.pause = time.Now().Add(a.pause), min(2*a.pause, maxRetryPause)
	return a
}

// advance moves a boundary as far as all voters accept. It returns nil once nothing before the cutoff
// is left.
func (s *Service) advance(ctx context.Context, shard uint32, cutoffMS int64) (heldBack error) {
	r := s.cfg.Record.Retention()
	found, old := s.survey(ctx, r, shard, cutoffMS), r.Boundaries[shard]
	if len(found.obstacles) > 0 {
		heldBack = errors.New(found.obstacles[0])
	}
	sinceMS := s.cfg.Now().UnixMilli() - old.MovedAtMS
	if found.safeSeq <= old.Seq || heldBack != nil && sinceMS >= 0 && sinceMS < partialMoveEveryMS {
		return heldBack
	}
	var agreed journal.Boundary
	for i, voter := range found.voters { // in turn, so that only the first uploads the roots
		a, err := s.ask(ctx, voter, question{Shard: shard, PrepareSeq: found.safeSeq})
		if err != nil {
			return fmt.Errorf("%s: %w", voter, err)
		}
		if i > 0 && a.Boundary != agreed {
			return fmt.Errorf("%s and %s have different records at sequence %d", found.voters[0], voter, found.safeSeq)
		}
		agreed = a.Boundary
	}
	return errors.Join(heldBack, s.commit(ctx, shard, agreed, cutoffMS))
}

// commit records a boundary, unless a hold or a longer term has come first.
func (s *Service) commit(ctx context.Context, shard uint32, b journal.Boundary, cutoffMS int64) error {
	return s.change(ctx, func(r *keystore.Retention) (e keystore.Event, _ error) {
		nowMS, old := s.cfg.Now().UnixMilli(), r.Boundaries[shard]
		if allowedMS, _ := cutoff(*r, shard, nowMS); allowedMS < cutoffMS {
			return e, errors.New("the term or the holds have changed")
		}
		if b.Seq <= old.Seq {
			return e, errUnchanged
		}
		if r.Boundaries == nil {
			r.Boundaries = map[uint32]keystore.Boundary{}
		}
		r.Boundaries[shard] = keystore.Boundary{Seq: b.Seq, Hash: b.Hash[:], BeginsMS: b.BeginsMS, MovedAtMS: nowMS}
		return keystore.Event{
			By: "node " + s.cfg.Node, Action: keystore.ActionPruned, Reason: fmt.Sprintf("the term is %d days", r.TermDays),
			About: fmt.Sprintf("sequences %d to %d of shard %d, with the chain hash %x; history begins at %s", old.Seq+1, b.Seq, shard, b.Hash, timeText(b.BeginsMS)),
		}, nil
	})
}

// GetRetention reports the term, the holds and each shard's boundary. It works without a quorum.
func (s *Service) GetRetention(ctx context.Context, _ *edgereelv1.GetRetentionRequest) (*edgereelv1.GetRetentionResponse, error) {
	if err := s.cfg.Record.Learn(ctx); err != nil {
		return nil, err
	}
	r := s.cfg.Record.Retention()
	res := &edgereelv1.GetRetentionResponse{TermDays: r.TermDays, Proposal: s.approvalMessage(r.Proposal)}
	if res.GetProposal() != nil {
		res.ProposedDays = r.ProposedDays
	}
	for _, h := range r.Holds {
		res.Holds = append(res.Holds, &edgereelv1.LegalHold{
			Name: h.Name, Operator: h.Operator, Wallet: h.Wallet, FromMs: h.FromMS, Reason: h.Reason, Person: h.Person, PlacedAtMs: h.PlacedAtMS,
			Release: s.approvalMessage(h.Release),
		})
	}
	var asking sync.WaitGroup
	for _, shard := range s.cfg.Shards() {
		status := &edgereelv1.ShardRetention{Shard: shard, Pruned: audit.PrunedHistory(r.BoundaryOf(shard))}
		res.Shards = append(res.Shards, status)
		cutoffMS, holds := cutoff(r, shard, s.cfg.Now().UnixMilli())
		for _, h := range holds {
			status.HeldBack = append(status.HeldBack, "the legal hold "+h.Name)
		}
		if cutoffMS != 0 || status.GetPruned() != nil {
			asking.Go(func() {
				found := s.survey(ctx, r, shard, cutoffMS)
				status.HeldBack, status.Deleting = append(status.HeldBack, found.obstacles...), found.deleting
			})
		}
	}
	asking.Wait()
	return res, nil
}
