package seamless

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
	"golang.org/x/time/rate"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless/pam"
)

// After suspendAfter failed transactions in a row, one bet per probeInterval is admitted until
// a transaction gets a response. Wins and cancellations are never suspended.
const (
	suspendAfter  = 5
	probeInterval = time.Second
	logInterval   = 10 * time.Second
)

var (
	errBusy      = errors.New("too many players are waiting for the casino's wallet")
	errSuspended = errors.New("the casino's wallet is not responding")
)

// Link is the connection to one operator's wallet. It is safe for concurrent use.
type Link struct {
	set    *Set
	cfg    config.SeamlessWallet
	client *pam.Client
	// waiting and delivering are semaphores.
	waiting, delivering chan struct{}
	logLimiter          *rate.Limiter

	mu        sync.Mutex
	failures  int
	nextProbe time.Time
}

// Admit reserves a place for a player's call. The caller must release it.
func (l *Link) Admit(isBet bool) (release func(), err error) {
	if release = acquire(l.waiting); release == nil {
		return nil, errBusy
	}
	if isBet && l.suspended() {
		release()
		return nil, errSuspended
	}
	return release, nil
}

// Reserve reserves a place for delivering an outbox. It returns nil if there is none.
func (l *Link) Reserve() (release func()) { return acquire(l.delivering) }

func acquire(semaphore chan struct{}) (release func()) {
	select {
	case semaphore <- struct{}{}:
		return func() { <-semaphore }
	default:
		return nil
	}
}

func (l *Link) suspended() bool {
	now := l.set.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failures < suspendAfter {
		return false
	}
	if wait := l.nextProbe.Sub(now); wait > 0 && wait <= probeInterval {
		return true
	}
	l.nextProbe = now.Add(probeInterval)
	return false
}

// RepeatCancel returns how long a cancellation that finds no bet is repeated.
func (l *Link) RepeatCancel() time.Duration { return l.cfg.RepeatCancel() }

// PromoTypes reports whether new free rounds use the protocol's types for promotions.
func (l *Link) PromoTypes() bool { return l.cfg.PromoTypes }

// Balance returns a player's balance.
func (l *Link) Balance(ctx context.Context, p pam.Player) (balanceMinor int64, err error) {
	l.observe(ctx, "balance", func(ctx context.Context) error {
		balanceMinor, err = l.client.Balance(ctx, p)
		return err
	})
	return balanceMinor, err
}

// Book sends a transaction once.
func (l *Link) Book(ctx context.Context, p pam.Player, t pam.Transaction) (receipt pam.Receipt, err error) {
	failed := l.observe(ctx, t.Kind.String(), func(ctx context.Context) error {
		receipt, err = l.client.Book(ctx, p, t)
		return err
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failures++; !failed {
		l.failures = 0
	}
	return receipt, err
}

// observe counts and traces a call, and reports whether it failed for a reason other than the
// player's account. The span has neither the URL nor the error's text, which can name the player.
func (l *Link) observe(ctx context.Context, call string, send func(context.Context) error) (failed bool) {
	ctx, span := l.set.Tracer.Start(ctx, "wallet "+call, trace.WithSpanKind(trace.SpanKindClient))
	defer span.End()
	began := time.Now()
	err := send(ctx)
	result := "ok"
	switch code := pam.CodeOf(err); {
	case err == nil:
	case code != "" && !code.IsSetup():
		result = "refused"
	default:
		result, failed = "failed", true
		span.SetStatus(codes.Error, "")
	}
	if span.IsRecording() {
		span.SetAttributes(attribute.String("edgereel.operator", l.cfg.Operator), attribute.String("edgereel.wallet.result", result))
	}
	l.set.Metrics.WalletCalled(l.cfg.Operator, call, result, time.Since(began))
	if failed && l.logLimiter.Allow() {
		l.set.Log.WarnContext(ctx, "a call to a seamless wallet failed", "operator", l.cfg.Operator, "call", call, "error", err)
	}
	return failed
}
