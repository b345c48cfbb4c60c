package client

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/util/wait"
)

// A node that sends no packets is down, busy, or behind a firewall that drops UDP. TCP helps only
// in the last case and harms in the second, so the client checks before it falls back.
const (
	// quietFor, plus four round trips, is how long a connection may be silent before the check.
	// If only one node is down, a hedge has completed the call by then.
	quietFor = 700 * time.Millisecond
	// patientQuietFor replaces quietFor for patientFor after a check that found nothing.
	patientQuietFor = 3 * time.Second
	patientFor      = time.Minute
	// recheckAfter is the pause after a check that reached nothing over TCP either.
	recheckAfter = 500 * time.Millisecond
)

var errUDPBlocked = errors.New("the node responds over TCP but not over UDP")

// fallback is the part of *transport.HTTPClient that tells blocked UDP from a slow node. With
// another transport, silence alone makes calls use HTTP.
type fallback interface {
	UsesTCP(address string) bool
	UDPBlocked(ctx context.Context, address string) bool
}

// udpCheck runs a client's checks for blocked UDP, one at a time. It is safe for concurrent use.
type udpCheck struct {
	fallback fallback // may be nil
	lanes    []*lane
	turn     chan struct{}
	// patientUntil is in Unix nanoseconds.
	patientUntil atomic.Int64
}

func (u *udpCheck) usesTCP(l *lane) bool { return u.fallback != nil && u.fallback.UsesTCP(l.address) }

func (u *udpCheck) onlyTCP(ctx context.Context, l *lane) bool {
	return u.fallback == nil || u.fallback.UDPBlocked(ctx, l.address)
}

// due returns how much longer l must stay silent before it is checked. ok is false if l is not
// waiting for a packet.
func (u *udpCheck) due(l *lane) (left time.Duration, ok bool) {
	silent, rtt, ok := l.silence()
	switch {
	case l.now().UnixNano() < u.patientUntil.Load():
		return patientQuietFor - silent, ok
	case rtt == 0: // a first handshake
		return quietFor/2 - silent, ok
	}
	return quietFor + 4*rtt - silent, ok
}

// watch checks l if it stays silent while the attempt of ctx waits for it.
func (u *udpCheck) watch(ctx context.Context, l *lane) (stop func() bool) {
	left, _ := u.due(l)
	return time.AfterFunc(left, func() {
		l.background(func() {
			for _, _, silent := l.silence(); silent && ctx.Err() == nil && l.ctx.Err() == nil; _, _, silent = l.silence() {
				if u.check(ctx, l) {
					return
				}
				wait.For(ctx, recheckAfter)
			}
		})
	}).Stop
}

// check reports whether UDP to l is blocked. If so, it moves all lanes to TCP, because
// the firewall is most likely near the client. A lane returns as soon as a dial succeeds.
func (u *udpCheck) check(ctx context.Context, l *lane) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	select {
	case u.turn <- struct{}{}:
		defer func() { <-u.turn }()
	case <-ctx.Done():
		return false
	}
	if left, silent := u.due(l); !silent || left > 0 {
		return false
	}
	blocked := u.onlyTCP(ctx, l)
	if left, silent := u.due(l); !silent || left > 0 {
		u.patientUntil.Store(l.now().Add(patientFor).UnixNano())
		return false
	}
	if blocked {
		for _, other := range u.lanes {
			other.fallBack()
		}
	}
	return blocked
}
