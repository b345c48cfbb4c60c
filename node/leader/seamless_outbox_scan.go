package leader

import (
	"context"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	pause "github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/seamless/outboxlist"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// scanInterval is the pause between two scans. A shard without a seamless operator only
	// looks for one, every scanRest.
	scanInterval = 500 * time.Millisecond
	scanRest     = 10 * time.Second
	// scanPage is how many outboxes are read while the shard is locked.
	scanPage = 128
)

// OutboxMetrics receives the state of seamless operators from [Service.Deliver].
type OutboxMetrics interface {
	SeamlessWallet(operator string, configured, held bool)
	Outbox(shard uint32, totals []*edgereelv1.OutboxTotal, now time.Time)
}

// Deliver sends the outboxes of seamless wallets whenever leads reports true, until ctx ends. No
// bet is placed unless it runs. The ledger alone determines what is left to send, so the next
// leader continues without a handover.
func (s *Service) Deliver(ctx context.Context, leads func() bool, metrics OutboxMetrics) {
	d := &s.sender
	d.mu.Lock()
	d.ctx, d.leads = ctx, leads
	d.mu.Unlock()
	for interval := scanInterval; pause.For(ctx, interval); {
		if interval = scanRest; s.reportWallets(metrics) {
			began := time.Now()
			metrics.Outbox(s.cfg.Shard, s.scan(ctx), s.ledgerNow())
			interval = max(scanInterval, 20*time.Since(began)) // a long backlog must not take other operators' CPU
		}
	}
	d.mu.Lock()
	d.ctx, d.leads = nil, nil
	d.mu.Unlock()
	d.work.Wait()
	metrics.Outbox(s.cfg.Shard, nil, s.cfg.Now())
}

// reportWallets sets the metrics of the seamless operators, and reports whether there are any.
func (s *Service) reportWallets(metrics OutboxMetrics) bool {
	held := map[string]bool{}
	s.cfg.Group.View(func(sh *wallet.Shard) {
		for _, operator := range sh.SeamlessOperators() {
			held[operator] = sh.HoldsOutbox(operator)
		}
	})
	for operator, isHeld := range held {
		metrics.SeamlessWallet(operator, s.casinoOf(operator) != nil, isHeld)
	}
	return len(held) != 0
}

// scan starts the deliveries that are due, and returns the totals of all outboxes. A follower
// returns none.
func (s *Service) scan(ctx context.Context) []*edgereelv1.OutboxTotal {
	var totals outboxlist.Totals
	found := map[wallet.ID]bool{}
	if s.sender.active() {
		s.eachOutbox(ctx, func(box *wallet.Outbox) {
			found[box.Wallet] = true
			totals.AddOutbox(box)
			if s.casinoOf(box.Operator) != nil {
				s.sender.startIfDue(ctx, box)
			}
		})
	}
	s.sender.forget(found)
	return totals.List()
}

// eachOutbox calls fn for every outbox that has items, without holding the shard's lock.
func (s *Service) eachOutbox(ctx context.Context, fn func(*wallet.Outbox)) {
	var page []wallet.Outbox
	for next, more := (wallet.ID{}), true; more && ctx.Err() == nil; more = !next.IsZero() {
		s.cfg.Group.View(func(sh *wallet.Shard) { page, next = sh.Outboxes(next, scanPage) })
		for i := range page {
			fn(&page[i])
		}
	}
}
