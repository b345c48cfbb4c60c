package webhook

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// alwaysSent lists the kinds without which a receiver could not trust the others. They never
// become dead letters, because they would void the wrong events if they arrived late.
var alwaysSent = []string{"rewind", "gap", "new_epoch", "clock_set_back"}

var errDisabled = errors.New("the webhook is disabled, because the receiver responded with status 410; run `edgereel analytics resume`, or change its URL")

// Write implements analytics.Sink.
func (s *Sink) Write(ctx context.Context, batch analytics.Batch) error {
	p := s.shards[batch.From.GetShard()]
	if err := s.checkpointIfDue(ctx, p); err != nil {
		return err
	}
	if err := s.announce(ctx, p); err != nil {
		return err
	}
	if rewind := batch.GetRewind(); rewind != nil {
		if err := s.deleteLetters(ctx, p, rewind.GetKeptSeq(), math.MaxUint64, ""); err != nil {
			return err
		}
	}
	if batch.GetGap() != nil {
		p.seq = batch.GetCursor().GetSeq() // a dead letter in the gap is the only copy of its event
	} else if err := s.serveRequests(ctx, p); err != nil {
		return err
	}
	for _, e := range batch.Messages() {
		if !selects(s.cfg.Kinds, e) {
			continue
		}
		if err := s.notePending(ctx, p, e.GetTimeMs()); err != nil {
			return err
		}
		if err := s.send(ctx, p, e, batch.CursorAfter(e)); err != nil {
			return err
		}
	}
	if err := s.advance(ctx, p, batch.GetCursor(), ""); err != nil {
		return err
	}
	if batch.GetCursor().GetSeq() >= batch.GetHeadSeq() {
		p.state.PendingMS = 0
	} else if batch.Advances() {
		p.state.PendingMS = batch.GetWatermarkMs()
	}
	return s.checkpointIfDue(ctx, p)
}

// notePending records the time of the next event. A batch that has waited in the stream has an
// outdated head, so the last checkpoint can wrongly say that nothing is pending. That is corrected
// at once if the shard can be behind before the request ends.
func (s *Sink) notePending(ctx context.Context, p *position, timeMS int64) error {
	p.state.PendingMS = timeMS
	if p.stored.PendingMS == 0 && time.Since(time.UnixMilli(timeMS)) > maxLag-requestTimeout {
		return s.checkpoint(ctx, p, leaseDuration)
	}
	return s.checkpointIfDue(ctx, p)
}

// send delivers a message. One that changes the receiver's history is first stored together with its
// cursor. After a crash, a further restore would otherwise be compared with a history that the receiver has left.
func (s *Sink) send(ctx context.Context, p *position, e *edgereelv1.FeedEvent, after *edgereelv1.Cursor) error {
	d, err := newDelivery(e, api.FormatCursor(after))
	if err != nil {
		return err
	}
	if e.GetKind() != "rewind" && e.GetKind() != "new_epoch" {
		return s.deliver(ctx, p, d, after)
	}
	if err := s.advance(ctx, p, after, ""); err != nil {
		return err
	}
	p.state.Announcement = d
	return s.announce(ctx, p)
}

// announce stores and delivers the message that waits at the cursor, if there is one.
func (s *Sink) announce(ctx context.Context, p *position) error {
	if p.state.Announcement.ID == "" {
		return nil
	}
	if err := s.checkpoint(ctx, p, leaseDuration); err != nil {
		return err
	}
	at, err := api.ParseCursor(p.state.Cursor)
	if err == nil {
		err = s.deliver(ctx, p, p.state.Announcement, at)
	}
	if err == nil {
		p.state.Announcement = delivery{}
	}
	return err
}

// deliver moves the cursor past an event if the receiver accepts it or if it becomes a dead letter.
func (s *Sink) deliver(ctx context.Context, p *position, d delivery, after *edgereelv1.Cursor) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("deliver event %d:%d: %w", d.Shard, d.Seq, err)
		}
	}()
	if err := p.hold(); err != nil {
		return err
	}
	if earlier := p.state.Failing; earlier.ID == d.ID {
		d.Attempts, d.Rejections = earlier.Attempts, earlier.Rejections
	}
	result, err := s.attempt(ctx, p, &d)
	switch {
	case err != nil:
		return err
	case result.err == nil:
		p.record(d)
		return s.advance(ctx, p, after, "")
	case s.isDead(p, d):
		if err := s.storeLetter(ctx, p, d); err != nil {
			return err
		}
		return s.advance(ctx, p, after, letterName(d))
	}
	p.record(d)
	p.state.Failing, p.state.Failing.Body = d, ""
	// Other instances must know of the failure before this one waits.
	if err := s.checkpoint(ctx, p, leaseDuration); err != nil {
		return err
	}
	if err := p.hold(); err != nil {
		return err
	}
	return result.err
}

// attempt sends a delivery once, updates it, and notes if the receiver asks for a pause.
func (s *Sink) attempt(ctx context.Context, p *position, d *delivery) (attempt, error) {
	began := time.Now()
	result, err := s.receiver.send(ctx, d.ID, d.Body)
	if err != nil {
		return result, err
	}
	d.Attempts, d.Rejections, d.Time, d.DurationMS = d.Attempts+1, d.Rejections+1, began, time.Since(began).Milliseconds()
	d.Outcome, d.Status, d.Reason = failed, result.status, result.reason
	if result.err == nil {
		d.Outcome = delivered
	}
	if rejectionLimit(d.Status) == 0 {
		d.Rejections = 0
	}
	p.state.RetryAfter = result.retryAfter
	if d.Status == http.StatusGone {
		p.disabled = true
		err = s.files.revise(ctx, control{Disabled: began, GoneURL: urlDigest(s.receiver.url)})
	}
	return result, err
}

// hold returns why no request may be sent now, or nil.
func (p *position) hold() error {
	if p.disabled {
		return errDisabled
	}
	if until := p.state.RetryAfter; isPause(until) {
		return fmt.Errorf("the receiver has asked with Retry-After for no request before %s; `edgereel analytics resume` ends the wait", until.UTC().Format(time.RFC3339))
	}
	return nil
}

// isPause reports whether a stored Retry-After still applies. One beyond the longest pause is
// from a wrong clock.
func isPause(until time.Time) bool {
	left := time.Until(until)
	return left > 0 && left <= maxRetryAfter
}

// advance moves the cursor. The dead letters that it passes, except keep, are from before a
// replay or a crash. Their events have now been delivered, or are void.
func (s *Sink) advance(ctx context.Context, p *position, to *edgereelv1.Cursor, keep string) error {
	if err := s.deleteLetters(ctx, p, p.seq, to.GetSeq(), keep); err != nil {
		return err
	}
	p.seq, p.state.Cursor, p.state.Failing = to.GetSeq(), api.FormatCursor(to), delivery{}
	return nil
}

// selects reports whether a webhook with these kinds gets an event.
func selects(kinds []string, e *edgereelv1.FeedEvent) bool {
	return len(kinds) == 0 || slices.Contains(kinds, e.GetKind()) || slices.Contains(alwaysSent, e.GetKind()) ||
		e.GetJackpot() != nil && slices.Contains(kinds, "jackpot")
}
