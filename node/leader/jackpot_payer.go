package leader

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	pause "github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

const (
	// claimScan is how often a leader looks for claims that no call has announced.
	claimScan = time.Second
	// claimWindow is the most claims that a shard has before the registry at once.
	claimWindow = 64
)

// Pots is the registry's side of the jackpots.
type Pots interface {
	// Awards decides the first claims in a report, or all of them. It is safe to retry.
	Awards(ctx context.Context, report wallet.JackpotReport) ([]jackpot.Award, error)
	// Reading returns what the shard needs to know about a capped pot, or zero. It must not block.
	Reading(shard uint32, pot wallet.PotID) wallet.PotReading
}

// JackpotMetrics receives the waiting claims from [Service.PayJackpots].
type JackpotMetrics interface {
	JackpotClaims(shard uint32, waiting int, oldest time.Duration)
}

// payer connects [Service.PayJackpots] with the calls that wait for it. The mutex guards status.
type payer struct {
	wakeUp chan struct{}

	mu     sync.Mutex
	status payerStatus
}

type payerStatus struct {
	// leads is nil unless [Service.PayJackpots] runs.
	leads func() bool
	// failing is true if the last attempt has failed. attempted is closed when the next one ends.
	failing   bool
	attempted chan struct{}
}

func (p *payer) wake() {
	select {
	case p.wakeUp <- struct{}{}:
	default:
	}
}

func (p *payer) get() payerStatus {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.status
}

func (p *payer) set(leads func() bool, failing bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.status.attempted != nil {
		close(p.status.attempted)
	}
	p.status = payerStatus{leads, failing, make(chan struct{})}
}

// PayJackpots pays the shard's claims, oldest first, and keeps its capped pots up to date, whenever
// leads reports true, until ctx ends. The ledger holds the claims and the registry remembers their
// awards, so the next leader continues without a handover, whether or not the player is still there.
func (s *Service) PayJackpots(ctx context.Context, leads func() bool, metrics JackpotMetrics) {
	var reading sync.WaitGroup
	defer reading.Wait()
	reading.Go(func() { s.readPots(ctx, leads) })
	s.payer.set(leads, false)
	defer s.payer.set(nil, false)
	for {
		select {
		case <-s.payer.wakeUp:
		case <-time.After(pause.UntilNext(claimScan)):
		case <-ctx.Done():
			return
		}
		if leads() && s.hasClaims() {
			s.payClaims(ctx, leads, metrics)
			s.payer.set(leads, false)
			metrics.JackpotClaims(s.cfg.Shard, 0, 0)
		}
	}
}

func (s *Service) hasClaims() (has bool) {
	s.cfg.Group.View(func(sh *wallet.Shard) { has = sh.PendingClaims() > 0 })
	return has
}

// oldestClaims returns a report with up to claimWindow claims, and the number of all claims.
func (s *Service) oldestClaims() (report wallet.JackpotReport, waiting int) {
	s.cfg.Group.View(func(sh *wallet.Shard) { report = sh.JackpotReport() })
	waiting = len(report.Claims)
	report.Claims = report.Claims[:min(waiting, claimWindow)]
	return report, waiting
}

// payClaims returns when no claim is left for this node to pay.
func (s *Service) payClaims(ctx context.Context, leads func() bool, metrics JackpotMetrics) {
	for leads() && ctx.Err() == nil && s.hasClaims() {
		err := s.payUntilError(ctx, leads, metrics)
		if err == nil || errors.Is(err, errUndecided) {
			continue
		}
		if report, _ := s.oldestClaims(); len(report.Claims) > 0 && ctx.Err() == nil && !s.payer.get().failing {
			oldest := report.Claims[0]
			s.cfg.Logger.WarnContext(ctx, "a round is waiting for its jackpot; retrying", "shard", s.cfg.Shard, "round", ref(oldest.Wallet, oldest.Round), "error", err)
		}
		s.payer.set(leads, true)
		pause.For(ctx, prizePoll/2)
	}
}

// payUntilError sends each new claim to the registry at once, while earlier ones are on their way.
// It returns when no attempt is left, and starts none after the first error.
func (s *Service) payUntilError(ctx context.Context, leads func() bool, metrics JackpotMetrics) (failed error) {
	done, running := make(chan error), 0
	var last *payAttempt
	for {
		if report, waiting := s.oldestClaims(); waiting > 0 && failed == nil && leads() {
			metrics.JackpotClaims(s.cfg.Shard, waiting, s.ledgerNow().Sub(time.UnixMilli(report.Claims[0].TimeMS)))
			if next := last.followedBy(report); next != nil {
				go func() { done <- s.attemptPayment(ctx, next) }()
				last = next
				running++
			}
		}
		if running == 0 {
			return failed
		}
		select {
		case <-s.payer.wakeUp:
		case err := <-done:
			if running--; err == nil || errors.Is(err, errUndecided) {
				s.payer.set(leads, false)
			}
			failed = cmp.Or(failed, err)
		}
	}
}

func (s *Service) jackpotStep(ctx context.Context, step string) {
	if s.cfg.OnJackpotStep != nil {
		s.cfg.OnJackpotStep(ctx, step, s.cfg.Shard)
	}
}
