package bench

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	// overloadGame has one step per round, so every request has the lowest priority.
	overloadGame = "harbor-lines"
	// goodWithin is the latency up to which a round counts as goodput.
	goodWithin = 250 * time.Millisecond
	// phaseGrace is how long requests may take after the end of a phase.
	phaseGrace = 30 * time.Second
)

// spinner is a player with an open session. One goroutine uses it at a time.
type spinner struct {
	token    string
	next     *edgereelv1.PlayRequest
	recorder *load.Recorder
	// refused is the last attempt if it was refused, and otherwise has a nil Err.
	refused client.Call
}

// crowd is the players of one operator.
type crowd []*spinner

func (o *overloadRun) openCrowd(ctx context.Context, operatorToken string, players int) (crowd, error) {
	c, errs := make(crowd, players), make([]error, min(o.cfg.CallsPerShard, o.cfg.Queue, 32))
	var work sync.WaitGroup
	for worker := range errs {
		work.Go(func() {
			for i := worker; i < players && errs[worker] == nil; i += len(errs) {
				c[i], errs[worker] = o.openSpinner(ctx, operatorToken, fmt.Sprint("load", i))
			}
		})
	}
	work.Wait()
	return c, cmp.Or(errs...)
}

func (o *overloadRun) openSpinner(ctx context.Context, operatorToken, name string) (*spinner, error) {
	p := o.cluster
	seats, err := load.OpenSeats(ctx, p.client, operatorToken, 1, load.OpenConfig{
		Name: name, Currency: benchCurrency, AmountMinor: benchFunds, TTLSeconds: benchTokenTTL, HomeRegions: []string{p.file.Nodes[0].Region},
	})
	if err != nil {
		return nil, err
	}
	opened, err := p.client.Player(seats[0].Token, seats[0].Wallet).OpenSession(ctx, overloadGame, name, name)
	if err != nil {
		return nil, fmt.Errorf("open a session: %w", err)
	}
	return &spinner{token: seats[0].Token, recorder: o.recorder, next: &edgereelv1.PlayRequest{
		Wallet: seats[0].Wallet, Session: opened.GetSession().GetSession(), Step: 1, Mode: "base", StakeMinor: benchStake,
	}}, nil
}

// recordRefused adds the steps that were refused and never served to the history, so that
// verification checks that the ledger lacks them.
func (c crowd) recordRefused() {
	for _, s := range c {
		if s.refused.Err != nil {
			s.recorder.Observe(s.refused)
		}
	}
}

// phase is one period of load. The mutex guards the fields below it.
type phase struct {
	link     link
	duration time.Duration

	mu        sync.Mutex
	responses int
	latencies []time.Duration // of the acknowledged rounds, from their scheduled time
	err       error
}

func (p *phase) goodputPerS() float64 {
	slices.Sort(p.latencies)
	good, _ := slices.BinarySearch(p.latencies, goodWithin+1)
	return float64(good) / p.duration.Seconds()
}

func (p *phase) p99MS() float64 {
	slices.Sort(p.latencies)
	return rankMS(p.latencies, 99)
}

// spin sends the player's next step once. If it should be retried, spin returns the delay.
func (s *spinner) spin(ctx context.Context, p *phase, scheduled time.Time) (retryAfter time.Duration) {
	call := client.Call{Kind: history.KindPlay, Request: s.next, Attempts: 1, Began: time.Now()}
	res, err := p.link.play(ctx, s.token, s.next)
	call.Ended, s.refused.Err = time.Now(), nil
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		call.Response = res
		s.recorder.Observe(call)
		s.next.Step++
		p.responses++
		p.latencies = append(p.latencies, call.Ended.Sub(scheduled))
		return 0
	}
	detail := api.DetailOf(err)
	switch {
	case detail.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED || ctx.Err() != nil:
		p.err = fmt.Errorf("play: %w", err)
		return 0
	case detail.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE:
		p.responses++
		call.Err = &client.Error{Effect: client.NotAppliedRetryable, Code: detail.GetCode()}
		s.refused = call
	default:
		call.Err = &client.Error{Effect: client.Unknown, Code: detail.GetCode()}
		s.recorder.Observe(call)
	}
	return time.Duration(max(detail.GetRetryAfterMs(), 1)) * time.Millisecond
}

// spinUntilServed retries after the delay that the node asks for, with the clients' jitter.
func (s *spinner) spinUntilServed(ctx context.Context, p *phase, scheduled time.Time) {
	for delay := s.spin(ctx, p, scheduled); delay > 0; delay = s.spin(ctx, p, scheduled) {
		wait.For(ctx, delay+rand.N(delay/4)) //nolint:gosec // jitter is not security sensitive
	}
}

// spinUnlessLate ignores that delay, as a flood does. If no player was free within half of
// goodWithin, the request is skipped and does not count as offered.
func (s *spinner) spinUnlessLate(ctx context.Context, p *phase, scheduled time.Time) {
	if time.Since(scheduled) < goodWithin/2 {
		s.spin(ctx, p, scheduled)
	}
}

// closedLoop makes each player start a round as soon as the last one has been acknowledged.
func (c crowd) closedLoop(ctx context.Context, l link, duration time.Duration) *phase {
	ctx, cancel := context.WithTimeout(ctx, duration+phaseGrace)
	defer cancel()
	p, start := &phase{link: l, duration: duration}, time.Now()
	var work sync.WaitGroup
	for _, s := range c {
		work.Go(func() {
			for ctx.Err() == nil && time.Since(start) < duration {
				s.spinUntilServed(ctx, p, time.Now())
			}
		})
	}
	work.Wait()
	return p
}

// openLoop schedules requests at a fixed rate, regardless of the responses, and hands each to
// the player who has been free the longest.
func (c crowd) openLoop(ctx context.Context, l link, duration time.Duration, perSecond float64, spin func(*spinner, context.Context, *phase, time.Time)) *phase {
	ctx, cancel := context.WithTimeout(ctx, duration+phaseGrace)
	defer cancel()
	p, due := &phase{link: l, duration: duration}, make(chan time.Time, int(perSecond))
	var work sync.WaitGroup
	for _, s := range c {
		work.Go(func() {
			for scheduled := range due {
				spin(s, ctx, p, scheduled)
			}
		})
	}
	start, interval := time.Now(), time.Duration(float64(time.Second)/perSecond)
	for at := start; at.Sub(start) < duration && ctx.Err() == nil; at = at.Add(interval) {
		if early := time.Until(at); early > 0 {
			wait.For(ctx, max(early, time.Millisecond)) // a timer for each request would cost more than sending it
		}
		due <- at
	}
	close(due)
	work.Wait()
	return p
}
