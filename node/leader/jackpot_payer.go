package leader

import (
	"context"
	"sync"
	"time"

	pause "github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/wallet"
)

// claimScan is how often a leader looks for claims that no call has announced.
const claimScan = time.Second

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

// PayJackpots pays the shard's claims, oldest first, whenever leads reports true, until ctx ends.
// The ledger holds the claims and the registry remembers its last award, so the next leader continues
// without a handover, whether or not the player is still there.
func (s *Service) PayJackpots(ctx context.Context, leads func() bool, metrics JackpotMetrics) {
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

// payClaims returns when no claim is left for this node to pay.
func (s *Service) payClaims(ctx context.Context, leads func() bool, metrics JackpotMetrics) {
	for leads() && ctx.Err() == nil {
		var report wallet.JackpotReport
		s.cfg.Group.View(func(sh *wallet.Shard) { report = sh.JackpotReport() })
		if len(report.Claims) == 0 {
			return
		}
		oldest := report.Claims[0]
		metrics.JackpotClaims(s.cfg.Shard, len(report.Claims), s.cfg.Now().Sub(time.UnixMilli(oldest.TimeMS)))
		err := s.payOldest(ctx, report)
		if err != nil && ctx.Err() == nil && !s.payer.get().failing {
			s.cfg.Logger.WarnContext(ctx, "a round is waiting for its jackpot; retrying", "shard", s.cfg.Shard, "round", ref(oldest.Wallet, oldest.Round), "error", err)
		}
		if s.payer.set(leads, err != nil); err != nil {
			pause.For(ctx, prizePoll/2)
		}
	}
}

func (s *Service) payOldest(ctx context.Context, report wallet.JackpotReport) error {
	if err := s.fenced(); err != nil {
		return err
	}
	s.jackpotStep(ctx, "claimed")
	award, err := s.cfg.Award(ctx, report)
	if err != nil {
		return err
	}
	s.jackpotStep(ctx, "awarded")
	return s.commitUrgent(ctx, award.Wallet, award.Op(wallet.Meta{Actor: s.cfg.Node}))
}

func (s *Service) jackpotStep(ctx context.Context, step string) {
	if s.cfg.OnJackpotStep != nil {
		s.cfg.OnJackpotStep(ctx, step, s.cfg.Shard)
	}
}
