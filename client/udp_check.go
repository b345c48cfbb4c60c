package client

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// A node that sends no packets is down, busy, or behind a firewall that drops UDP. TCP helps only
// in the last case and harms in the second, so the client checks before it falls back.
const (
	// quietFor, plus a round trip, is how long a connection may be silent before the check.
	// If only one node is down, a hedge has completed the call by then.
	quietFor = 700 * time.Millisecond
	// patientQuietFor replaces quietFor for patientFor after a false alarm.
	patientQuietFor = 3 * time.Second
	patientFor      = time.Minute
	// recheckAfter is the pause after a check that reached nothing over TCP either.
	recheckAfter = 500 * time.Millisecond
)

var errUDPBlocked = errors.New("the node responds over TCP but not over UDP")

// fallback is the part of *transport.HTTPClient that tells blocked UDP from a slow node. With
// another transport, silence alone makes calls use HTTP.
type fallback interface {
	Probe(ctx context.Context, address string) (time.Duration, error)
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
	return quietFor + rtt - silent, ok
}

// watching is the check that is scheduled for one attempt. The zero value is no check.
type watching struct {
	timer  *time.Timer
	cancel context.CancelCauseFunc
}

func (w watching) stop() {
	if w.timer != nil {
		w.timer.Stop()
		w.cancel(nil)
	}
}

// watch calls end if UDP turns out to be blocked while the attempt of ctx waits for l.
func (u *udpCheck) watch(ctx context.Context, l *lane, end context.CancelCauseFunc) *time.Timer {
	left, _ := u.due(l)
	heard := u.heardElsewhere(l)
	return time.AfterFunc(left, func() {
		l.background(func() {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			defer context.AfterFunc(l.ctx, cancel)()
			for !u.check(ctx, l, heard) {
				if _, _, silent := l.silence(); !silent {
					if len(u.lanes) > 1 {
						return // a hedge completes the call if the node fails now
					}
					u.ping(ctx, l)
				}
				if !wait.For(ctx, recheckAfter) {
					return
				}
			}
			end(errUDPBlocked)
		})
	})
}

// ping asks for a packet from a node that has acknowledged a request but not responded. QUIC has
// nothing to resend then, so it would notice neither a restart nor blocked UDP.
func (u *udpCheck) ping(ctx context.Context, l *lane) {
	if u.fallback == nil || ctx.Err() != nil || !l.expectPacket() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, quietFor/2)
	defer cancel()
	_, _ = u.fallback.Probe(ctx, l.address) // the lane counts the packets
}

// heardElsewhere returns a number that changes when a packet arrives from another node.
func (u *udpCheck) heardElsewhere(l *lane) (packets uint64) {
	for _, other := range u.lanes {
		if other != l {
			packets += other.received()
		}
	}
	return packets
}

// check reports whether UDP to l is blocked, and if so moves l to TCP. A firewall is most likely
// near the client, so packets from other nodes are a reason to wait longer.
func (u *udpCheck) check(ctx context.Context, l *lane, heard uint64) bool {
	select {
	case u.turn <- struct{}{}:
		defer func() { <-u.turn }()
	case <-ctx.Done():
		return false
	}
	isDue := func() bool {
		left, silent := u.due(l)
		return silent && left <= 0 && (u.heardElsewhere(l) == heard || left <= -patientQuietFor)
	}
	switch {
	case l.hasFallenBack():
		return true
	case !isDue():
		return false
	case u.onlyTCP(ctx, l) && isDue():
		l.fallBack()
		return true
	}
	if !isDue() { // a packet has arrived after all
		u.patientUntil.Store(l.now().Add(patientFor).UnixNano())
	}
	return false
}
