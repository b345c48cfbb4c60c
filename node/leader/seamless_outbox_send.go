package leader

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
)

// An item is sent again after half its age, but within these limits.
const (
	minResend          = time.Second
	maxResendPending   = 30 * time.Second
	maxResendRefused   = 10 * time.Minute
	maxResendUnmatched = time.Hour
	// crowdedRepeat replaces CasinoWallet.RepeatCancel once an outbox is half full, so that a
	// wallet that loses many bets does not lock its players out for a day.
	crowdedRepeat = 10 * time.Minute
	commitTimeout = 5 * time.Second
)

// deliveryReason says why an outbox is delivered.
type deliveryReason int

const (
	// afterCommit follows an operation on the wallet, so the local state is current.
	afterCommit deliveryReason = iota
	// withNewToken is like afterCommit, and also ends the pauses between attempts.
	withNewToken
	// whenDue comes from the scan.
	whenDue
	// forPlayer sends what a waiting player is owed, without a pause or a further reservation.
	forPlayer
)

// sender delivers the outboxes of a shard while this node leads it. Each outbox has at most one
// goroutine. The mutex guards the fields after it.
type sender struct {
	service *Service
	work    sync.WaitGroup

	mu sync.Mutex
	// ctx and leads are set while [Service.Deliver] runs.
	ctx        context.Context
	leads      func() bool
	deliveries map[wallet.ID]*delivery
	// sentAt has the time of the last attempt for each item that is still in an outbox.
	sentAt map[wallet.ID]map[wallet.ItemID]time.Time
	// lastErrors is not replicated, because the casino's message may name the player.
	lastErrors map[wallet.ItemID]itemError
}

type itemError struct {
	wallet wallet.ID
	text   string
}

type delivery struct {
	done chan struct{}
	// again is true if the outbox may have gained an item since the goroutine read it.
	again bool
	// newToken is true if the wallet has stored a token since then.
	newToken bool
}

// active reports whether this node may call casinos for the shard.
func (d *sender) active() bool {
	d.mu.Lock()
	leads := d.leads
	d.mu.Unlock()
	return leads != nil && leads() && d.service.fenced() == nil
}

// running returns a channel that is closed when the outbox's delivery ends, or nil if there is none.
func (d *sender) running(id wallet.ID) <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	if job := d.deliveries[id]; job != nil {
		return job.done
	}
	return nil
}

// start delivers an outbox in the background, unless that is under way. It returns like running.
// The delivery continues the trace of cause, and outlives it.
func (d *sender) start(cause context.Context, id wallet.ID, reason deliveryReason) <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	if running := d.deliveries[id]; running != nil {
		running.again = running.again || reason == afterCommit
		running.newToken = running.newToken || reason == withNewToken
		return running.done
	}
	if d.ctx == nil {
		return nil
	}
	ctx := trace.ContextWithSpanContext(d.ctx, trace.SpanContextFromContext(cause))
	job, sentAt := &delivery{done: make(chan struct{})}, d.sentAt[id]
	d.deliveries[id] = job
	delete(d.sentAt, id) // the goroutine owns it
	if reason == withNewToken {
		reason, sentAt = afterCommit, nil
	}
	d.work.Go(func() {
		pass := &outboxPass{service: d.service, id: id, reason: reason, sentAt: sentAt}
		for pass.run(ctx); d.continues(id, job, pass.sentAt); pass.run(ctx) {
			pass.reason = afterCommit
		}
	})
	return job.done
}

// continues reports whether a delivery needs another pass, and ends it otherwise.
func (d *sender) continues(id wallet.ID, job *delivery, sentAt map[wallet.ItemID]time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if job.newToken {
		clear(sentAt)
	}
	if job.again || job.newToken {
		job.again, job.newToken = false, false
		return true
	}
	if len(sentAt) != 0 {
		d.sentAt[id] = sentAt
	}
	delete(d.deliveries, id)
	close(job.done)
	return false
}

// startIfDue delivers an outbox that the scan has found.
func (d *sender) startIfDue(ctx context.Context, box *wallet.Outbox) {
	d.mu.Lock()
	pass := outboxPass{service: d.service, id: box.Wallet, sentAt: d.sentAt[box.Wallet]}
	due := d.deliveries[box.Wallet] == nil && pass.next(box) != nil
	d.mu.Unlock()
	if due {
		d.start(ctx, box.Wallet, whenDue)
	}
}

// forget drops the times and errors of attempts, except for the outboxes that still have items.
func (d *sender) forget(keep map[wallet.ID]bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for id := range d.sentAt {
		if !keep[id] {
			delete(d.sentAt, id)
		}
	}
	maps.DeleteFunc(d.lastErrors, func(_ wallet.ItemID, e itemError) bool { return !keep[e.wallet] })
}

// noteError remembers why an attempt has failed, or forgets that if err is nil.
func (d *sender) noteError(id wallet.ID, item wallet.ItemID, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if delete(d.lastErrors, item); err != nil {
		d.lastErrors[item] = itemError{id, pam.Describe(err)}
	}
}

func (d *sender) lastError(item wallet.ItemID) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.lastErrors[item].text
}

// outboxPass sends the items of one outbox that are due.
type outboxPass struct {
	service *Service
	id      wallet.ID
	reason  deliveryReason
	sentAt  map[wallet.ItemID]time.Time
	// tried has the items of this pass.
	tried []wallet.ItemID
}

// run stops at the first failure, because the next item would probably wait for a timeout too.
func (p *outboxPass) run(ctx context.Context) {
	s := p.service
	box := s.outboxOf(p.id)
	casino := s.casinoOf(box.Operator)
	if casino == nil {
		return
	}
	if p.reason != forPlayer {
		release := casino.Reserve()
		if release == nil {
			return
		}
		defer release()
	}
	// A new leader that is still replaying its log could send an item that staff have settled since.
	if p.reason != afterCommit {
		if s.commitUrgent(ctx, p.id, &wallet.Read{Wallet: p.id}) != nil {
			return
		}
		box = s.outboxOf(p.id)
	}
	p.tried = p.tried[:0]
	for item := p.next(&box); item != nil && s.sender.active(); item = p.next(&box) {
		if p.tried = append(p.tried, item.ItemID); p.sentAt == nil {
			p.sentAt = map[wallet.ItemID]time.Time{}
		}
		err := p.send(ctx, casino, &box, item)
		p.sentAt[item.ItemID] = s.cfg.Now()
		if box = s.outboxOf(p.id); err != nil {
			break
		}
	}
	for id := range p.sentAt {
		if !slices.ContainsFunc(box.Items, func(item wallet.OutboxItem) bool { return item.ItemID == id }) {
			delete(p.sentAt, id)
			s.sender.noteError(p.id, id, nil)
		}
	}
}

// next returns the item to send, or nil. What the player is owed comes first.
func (p *outboxPass) next(box *wallet.Outbox) (first *wallet.OutboxItem) {
	for i := range box.Items {
		switch item := &box.Items[i]; {
		case !p.isDue(box, item):
		case isOwed(box, item):
			return item
		case first == nil && p.reason != forPlayer:
			first = item
		}
	}
	return first
}

func (p *outboxPass) isDue(box *wallet.Outbox, item *wallet.OutboxItem) bool {
	status, maxPause := box.Status(item), maxResendPending
	switch {
	case box.Held || status == wallet.ItemInDoubt || item.Approver != "" || slices.Contains(p.tried, item.ItemID):
		return false
	case item.Kind == wallet.ItemBet:
		return !p.service.flights.owns(p.id, item.Bet)
	case status == wallet.ItemRefused:
		maxPause = maxResendRefused
	case status == wallet.ItemUnmatched:
		maxPause = maxResendUnmatched
	}
	now := p.service.cfg.Now()
	last, sent := p.sentAt[item.ItemID]
	ageAtLast := time.UnixMilli(max(p.service.cfg.ClusterNow().UnixMilli(), box.TimeMS)).Sub(time.UnixMilli(item.TimeMS)) - now.Sub(last)
	pause := min(max(ageAtLast/2, minResend), maxPause)
	return !sent || p.reason == forPlayer || now.Sub(last).Abs() >= pause
}

// send sends a win or a cancellation and records the response. It cancels a bet instead.
func (p *outboxPass) send(ctx context.Context, casino CasinoWallet, box *wallet.Outbox, item *wallet.OutboxItem) error {
	s := p.service
	if item.Kind == wallet.ItemBet {
		return s.recordDelivery(ctx, p.id, item.ItemID, wallet.BetUncertain, "")
	}
	if mutantDroppedWin && item.Kind == wallet.ItemWin && p.reason != afterCommit {
		return s.recordDelivery(ctx, p.id, item.ItemID, wallet.Acknowledged, "")
	}
	err := s.bookWithAnyToken(ctx, casino, box, item)
	s.sender.noteError(p.id, item.ItemID, err)
	code, outcome := pam.CodeOf(err), wallet.Acknowledged
	if err != nil {
		if code == "" || code.IsSetup() {
			return err
		}
		if outcome = refusalOutcome(box, item, code, casino.RepeatCancel()); outcome == 0 {
			return nil
		}
	}
	return s.recordDelivery(ctx, p.id, item.ItemID, outcome, code)
}

// refusalOutcome returns what to record for a refused win or cancellation, or 0 for nothing.
func refusalOutcome(box *wallet.Outbox, item *wallet.OutboxItem, code pam.Code, repeat time.Duration) wallet.DeliveryOutcome {
	switch isCancel := item.Kind == wallet.ItemCancel; {
	case isCancel && code == pam.AlreadyCancelled:
		return wallet.Acknowledged
	case item.Declined && (code.RulesOutBet() || isExcess(box, item)):
		return wallet.BetNeverCame
	case item.Declined && code.BarsPlay():
		// The wallet treats the cancellation like a bet. A new token or the end of a limit may help.
		return unmatchedOutcome(box, item, repeat)
	case isCancel && (code == pam.CancelNotFound || code == pam.TransactionNotFound):
		return unmatchedOutcome(box, item, repeat)
	case string(code) == item.Refusal:
		return 0
	}
	return wallet.RefusedByCasino
}

// unmatchedOutcome returns what to record for a cancellation that has found no bet, or 0 for nothing.
func unmatchedOutcome(box *wallet.Outbox, item *wallet.OutboxItem, repeat time.Duration) wallet.DeliveryOutcome {
	if len(box.Items) > wallet.MaxOutboxItems/2 {
		repeat = min(repeat, crowdedRepeat)
	}
	switch {
	case box.Status(item) != wallet.ItemUnmatched:
		return wallet.BetNotFound
	case box.TimeMS-item.TimeMS >= repeat.Milliseconds():
		return wallet.BetNeverCame
	}
	return 0
}

func (s *Service) recordDelivery(ctx context.Context, id wallet.ID, item wallet.ItemID, outcome wallet.DeliveryOutcome, code pam.Code) error {
	return s.commitUrgent(ctx, id, &wallet.Delivery{Meta: wallet.Meta{Actor: s.cfg.Node}, Wallet: id, Item: item, Outcome: outcome, Code: string(code)})
}

// commitUrgent commits an operation of the leader itself. It is not shed, because it ends work.
func (s *Service) commitUrgent(ctx context.Context, id wallet.ID, op wallet.Op) error {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	_, err := s.commit(ctx, &Call{Request: &emptypb.Empty{}, urgent: true}, id, undecided, func() (wallet.Op, error) { return op, nil })
	return err
}
